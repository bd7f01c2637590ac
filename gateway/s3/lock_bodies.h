// The XML of versioning and of object lock, as values. Parsers of bytes from outside: MalformedXML, or the error that S3 has, for
// whatever is not as its schema has it. Pure functions.
#pragma once

#include <optional>
#include <string>

#include "gateway/aws/error.h"
#include "gateway/aws/xml.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::s3 {

struct VersioningBody {
  VersioningBody() = default;
  metadata::Versioning versioning = metadata::VERSIONING_ENABLED;
  std::optional<bool> mfa_delete;  // absent: it stays as it is
};
S3Result<VersioningBody> parse_versioning(std::string body);

// What every new version of a bucket is locked by: LOCK_NONE is nothing.
struct DefaultRetention {
  DefaultRetention() = default;
  metadata::LockMode mode = metadata::LOCK_NONE;
  std::uint32_t days = 0;   // one of them is not 0
  std::uint32_t years = 0;  // of 365 days
  WallMicros until(WallMicros now) const { return now + (std::uint64_t{days} + std::uint64_t{years} * 365) * 86'400'000'000; }
};
S3Result<DefaultRetention> parse_lock_configuration(std::string body);
std::string lock_configuration_xml(const DefaultRetention& retention);

// GOVERNANCE or COMPLIANCE; nullopt for anything else.
std::optional<metadata::LockMode> parse_lock_mode(std::string_view text);
std::string_view lock_mode_name(metadata::LockMode mode);

// Its mode and time; LOCK_NONE: it is to end. Whether the time is one is the caller's matter.
S3Result<metadata::Lock> parse_retention(std::string body);
S3Result<bool> parse_legal_hold(std::string body);

}  // namespace gabion::gateway::s3
