// Any bytes as a segment list and as a container's ACL: refused, or a value that reads back the same.
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "gateway/objects/container_acl.h"
#include "gateway/objects/segments.h"

namespace gabion::gateway::objects {
namespace {

void check_segments(std::string_view text) {
  const auto segments = parse_segments(text);
  if (!segments) return;
  for (const Segment& segment : *segments) {
    GABION_CHECK(!segment.range || segment.range->offset + segment.range->length <= segment.size, "a range is inside");
  }
  const auto again = parse_segments(format_segments(*segments));
  GABION_CHECK(again && etag_of_segments(*again) == etag_of_segments(*segments), "a list reads back the same");
}

void check_container_acl(std::string_view text) {
  const auto cleaned = clean_container_acl(text, false);
  if (!cleaned) return;
  Container container;
  container.set_read_acl(*cleaned);
  const bool is_open = ask_container_acl(container, {"s3:GetObject", nullptr, text, false}) == policy::Answer::allow;
  GABION_CHECK(!is_open || is_public_container_acl(*cleaned), "what an anonymous caller may read is public");
}

}  // namespace
}  // namespace gabion::gateway::objects

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  gabion::gateway::objects::check_segments(text);
  gabion::gateway::objects::check_container_acl(text);
  return 0;
}
