// Any bytes as the notifications of a bucket: they are refused, or can be written as XML and read again.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/s3/bucket/notification_body.h"
#include "tests/fuzz/xml_round_trip.h"

using namespace gabion;
using namespace gabion::gateway;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  SeededRng rng(1);
  const std::vector<std::string> targets = {"hook:webhook"};
  const auto wanted = s3::parse_notifications(std::string(reinterpret_cast<const char*>(data), size), targets, rng);
  if (!wanted || has_replacements(s3::notifications_xml(*wanted, targets))) return 0;
  const auto again = s3::parse_notifications(s3::notifications_xml(*wanted, targets), targets, rng);
  GABION_CHECK(again && again->SerializeAsString() == wanted->SerializeAsString(), "notifications come back as they were");
  return 0;
}
