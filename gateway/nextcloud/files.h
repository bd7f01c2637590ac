// What the routes that write a file share. References must outlive the tasks.
#pragma once

#include <string>

#include "gateway/nextcloud/routes.h"
#include "gateway/nextcloud/user_tree.h"

namespace gabion::gateway::nextcloud {

inline constexpr s3::ErrorCode kNoHome{"Forbidden", 403, "You have no home disk. Put files into one of the folders."};

// Opens the disk of a file that is to be written, and makes its folders if the request asks for that. `path` is from tree_path().
task<Outcome<Place>> open_for_upload(const Service& service, Request& request, std::string path);

}  // namespace gabion::gateway::nextcloud
