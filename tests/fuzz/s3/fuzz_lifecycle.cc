// Any bytes as the lifecycle rules of a bucket: they are refused, or give rules that can be written as XML and read again, and
// that say of any object at any time whether it is due, and where it is to be.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "common/storage_classes.h"
#include "gateway/s3/bucket/lifecycle_body.h"
#include "gateway/upkeep/due.h"
#include "tests/fuzz/xml_round_trip.h"

using namespace gabion;
using namespace gabion::gateway;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  SeededRng rng(1);
  const auto rules = s3::parse_lifecycle(std::string(reinterpret_cast<const char*>(data), size), rng);
  if (!rules || has_replacements(s3::lifecycle_xml(*rules))) return 0;
  const auto again = s3::parse_lifecycle(s3::lifecycle_xml(*rules), rng);
  GABION_CHECK(again && again->SerializeAsString() == rules->SerializeAsString(), "rules come back as they were");
  upkeep::Subject subject;
  subject.key = "key";
  subject.size = 1 << 20;
  subject.storage_class = "STANDARD_IA";
  for (const WallMicros now : {WallMicros{0}, 20'000 * upkeep::kDay, WallMicros{UINT64_MAX}}) {
    subject.modified = now / 2;
    const bool due = upkeep::action_due(*rules, subject, now, upkeep::kDay) != upkeep::Action::none;
    const auto expiry = upkeep::expiry_of(*rules, subject, upkeep::kDay);
    GABION_CHECK(due == (expiry && now >= expiry->at), "what is due is what clients are told");
    const std::string_view moved = upkeep::class_due(*rules, subject, now, upkeep::kDay);
    GABION_CHECK(moved.empty() || class_rank(moved) > class_rank(subject.storage_class), "objects move one way");
  }
  return 0;
}
