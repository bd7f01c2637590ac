// Any bytes as a batch of operations, a delta, a timestamp, a digest or a path of the disk API.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "common/check.h"
#include "common/text.h"
#include "gateway/disk/delta_decoder.h"
#include "gateway/disk/operation.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/timestamps.h"
#include "gateway/objects/aside_names.h"

namespace gabion::gateway::disk {
namespace {

void check_batch(std::string_view text) {
  boost::system::error_code error;
  const std::size_t end = text.find('\0');
  const json::value body = json::parse(text.substr(0, end), error);
  if (error || !body.is_object()) return;
  const auto operations = parse_operations(OpaqueIds(), body.get_object(), end == text.npos ? "" : text.substr(end + 1));
  if (!operations) return;
  GABION_CHECK(operations->size() <= kOperationsMax, "a batch is bounded");
  for (const Operation& operation : *operations) {
    GABION_CHECK(operation.node.empty() || operation.node.size() == objects::kNodeIdBytes, "a node id has its size");
    GABION_CHECK(operation.data.size() <= kSmallFileBytesMax, "a small file is small");
  }
}

void check_delta(ByteView input) {
  constexpr std::uint64_t kBase = 300, kResult = 20;
  DeltaDecoder decoder(kBase, kResult);
  std::uint64_t size = 0;
  while (!input.empty()) {
    const auto piece = decoder.next(input);
    if (!piece) return;
    GABION_CHECK(piece->offset <= kBase && piece->length <= kBase - piece->offset, "a copy lies inside the base");
    size += piece->literal.size() + piece->length;
  }
  GABION_CHECK(size <= kResult && decoder.finish().has_value() == (size == kResult), "a complete delta has the stated size");
}

void check_values(std::string_view text) {
  (void)parse_timestamp(text);
  (void)parse_iso_day_or_date(text);
  (void)parse_http_date(text);
  if (const auto digest = read_digest(text)) GABION_CHECK(digest->size() == 32, "a digest has its size");
  if (const auto node = objects::parse_node(text))
    GABION_CHECK(objects::parse_node(objects::node_text(*node)) == node, "ids round-trip");
  if (objects::check_path(text)) GABION_CHECK(objects::folder_of(text).size() < text.size(), "a path is below its folder");
  if (const auto former = objects::former_path(text)) GABION_CHECK(former->path.size() < text.size(), "a former path is shorter");
}

}  // namespace
}  // namespace gabion::gateway::disk

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  gabion::gateway::disk::check_batch(text);
  gabion::gateway::disk::check_delta(gabion::as_bytes(text));
  gabion::gateway::disk::check_values(text);
  return 0;
}
