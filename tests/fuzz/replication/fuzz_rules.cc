// Any bytes as the replication rules of a bucket, and as a stamp: they are refused, or can be written and read again.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/objects/stamp.h"
#include "gateway/s3/bucket/replication_body.h"
#include "tests/fuzz/xml_round_trip.h"

using namespace gabion;
using namespace gabion::gateway;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto stamp = objects::Stamp::parse(text)) {
    const auto again = objects::Stamp::parse(stamp->text());
    GABION_CHECK(again && again->names_same_version(*stamp), "a stamp comes back as it was");
  }
  SeededRng rng(1);
  const auto rules = s3::parse_replication(text, rng);
  if (!rules || has_replacements(s3::replication_xml(*rules))) return 0;
  const auto again = s3::parse_replication(s3::replication_xml(*rules), rng);
  GABION_CHECK(again && again->SerializeAsString() == rules->SerializeAsString(), "rules come back as they were");
  return 0;
}
