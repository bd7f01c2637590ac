// What is left of a link's limits, and how a use is charged to them. Pure functions; a failed charge changes nothing.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "common/clock.h"
#include "gateway/links/link.pb.h"
#include "gateway/objects/outcome.h"

namespace gabion::gateway::links {

// A link remembers this many downloads for resuming, which keeps its page small enough to be stored in the metadata.
inline constexpr int kResumableMax = 200;

inline constexpr s3::ErrorCode kNoDownloadsLeft{"DownloadLimitReached", 403, "The link has reached its download limit."};
inline constexpr s3::ErrorCode kUploadLimitReached{"UploadLimitReached", 403, "The link accepts no more files."};

std::optional<std::uint64_t> downloads_left(const Record& link);  // absent: there is no limit
std::uint64_t files_left(const Record& link);
std::uint64_t bytes_left(const Record& link);
bool is_used_up(const Record& link);

// `key` names a download that can be resumed; it is empty for any other.
bool is_counted(const Record& link, const std::string& key, WallMicros now);
objects::Outcome<> count_download(Record& link, const std::string& key, WallMicros now);

objects::Outcome<> count_upload(Record& link, std::uint64_t files, std::uint64_t bytes);
void uncount_upload(Record& link, std::uint64_t files, std::uint64_t bytes);

}  // namespace gabion::gateway::links
