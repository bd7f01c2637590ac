// The XML bodies that requests carry, as values. Parsers of bytes from outside: bounded, and MalformedXML for whatever is
// not as S3's schema has it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "gateway/aws/error.h"
#include "gateway/s3/request.h"
#include "gateway/s3/vocabulary.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::s3 {

struct KeyToDelete {
  KeyToDelete() = default;
  std::string key;
  std::optional<std::string> version_id;
  std::optional<std::string> etag;
  std::optional<std::uint64_t> size;
  std::optional<WallMicros> modified;
};

struct DeleteBody {
  DeleteBody() = default;
  bool quiet = false;
  std::vector<KeyToDelete> keys;  // 1 to 1000
};
S3Result<DeleteBody> parse_delete(std::string body);

// In the order given, which the caller checks. At least one.
S3Result<std::vector<PartToComplete>> parse_complete(std::string body);

struct BucketToCreate {
  BucketToCreate() = default;
  std::string location;  // the constraint; empty when there is none
  TagSet tags;
};
// NotImplemented for a directory bucket.
S3Result<BucketToCreate> parse_create_bucket(std::string body);

}  // namespace gabion::gateway::s3
