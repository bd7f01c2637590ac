// Version ids and entity tags as callers see them. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/crypto/opaque_ids.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {

inline bool keeps_versions(const metadata::Bucket& bucket) { return bucket.versioning() != metadata::VERSIONING_NEVER; }

// URL-safe; "null" for the null version, whose id in the metadata is empty. `ids` is Call::version_ids.
std::string version_text(const OpaqueIds& ids, std::string_view id);
// nullopt if no version can have this name.
std::optional<std::string> parse_version_text(const OpaqueIds& ids, std::string_view text);

// Without quotes: hexadecimal, with "-N" for multipart objects.
std::string etag_text(std::string_view md5, std::uint32_t parts);
inline std::string etag_text(const metadata::Version& version) { return etag_text(version.etag(), version.etag_parts()); }

}  // namespace gabion::gateway::objects
