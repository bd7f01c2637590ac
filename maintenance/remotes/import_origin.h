// VersionSource.origin of an imported version. It names the remote and the bucket, followed by hashes of the server's address
// and of the bucket's creation time. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/clock.h"

namespace gabion::remotes {

// `created` is 0 if the server does not let its buckets be listed.
std::string import_origin(std::string_view remote, std::string_view bucket, std::string_view url, WallMicros created);
// Names can be given again, so the creation time must agree too, or the address where a time is not known.
bool is_same_origin(std::string_view stored, std::string_view origin);
// The same, but one server may have two remotes, such as for a key that reads and a key that writes.
bool is_same_bucket(std::string_view stored, std::string_view origin);
// Whether the version was imported from a bucket of this name, at any server.
bool is_import_of(std::string_view stored, std::string_view bucket);

}  // namespace gabion::remotes
