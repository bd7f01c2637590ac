// The XML of versioning and of object lock, as values. Parsers of bytes from outside: MalformedXML, or the error that S3 has, for
// whatever is not as its schema has it. Pure functions.
#pragma once

#include <optional>
#include <string>

#include "gateway/aws/error.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/vocabulary.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::s3 {

struct VersioningBody {
  VersioningBody() = default;
  metadata::Versioning versioning = metadata::VERSIONING_ENABLED;
  std::optional<bool> mfa_delete;  // absent: it stays as it is
};
S3Result<VersioningBody> parse_versioning(std::string body);

// Its mode and time; LOCK_NONE: it is to end. Whether the time is one is the caller's matter.
S3Result<metadata::Lock> parse_retention(std::string body);
S3Result<bool> parse_legal_hold(std::string body);

}  // namespace gabion::gateway::s3
