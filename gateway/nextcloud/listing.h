// PROPFIND in the user's tree. An app deletes its copy of what a listing lacks, so a listing is complete or fails. References
// must outlive the task.
#pragma once

#include <string>

#include "gateway/nextcloud/routes.h"

namespace gabion::gateway::nextcloud {

// `path` is from tree_path().
task<Outcome<>> list_path(const Service& service, Request& request, std::string path);

}  // namespace gabion::gateway::nextcloud
