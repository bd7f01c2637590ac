#include "chunkserver/erase_garbage.h"

#include <algorithm>
#include <vector>

#include "chunkserver/segment_scanner.h"
#include "common/planted_bugs.h"

namespace gabion::chunkserver {
namespace {

constexpr std::uint64_t kErasedStepBytes = 4 * MiB;  // uploads wait meanwhile

Error not_erasable(std::string_view why) { return {Errc::conflict, fmt::format("cannot erase in place: {}", why)}; }

// Returns the bytes written: none if an earlier pass has erased them.
Result<std::uint64_t> zero_payload(File& file, const ScannedRecord& record) {
  const std::uint64_t offset = record.offset + head_bytes(record.head.length);
  std::vector<std::byte> payload(record.head.length + (planted(Bug::erase_too_far) ? kRecordHeadBytes : 0));
  TRY_OK(file.read(offset, payload, ReadMode::wait));
  if (std::ranges::all_of(payload, [](std::byte byte) { return byte == std::byte{}; })) return 0;
  std::ranges::fill(payload, std::byte{});
  TRY_OK(file.write(offset, ByteView(payload)));
  return payload.size();
}

}  // namespace

Result<Erased> erase_garbage(Disk& disk, const SegmentName& segment, ShardIndex& index, Extent extent) {
  const auto opened = disk.open(segment_path(segment.number), OpenMode::update);
  if (!opened) return not_erasable(opened.error().message);
  File& file = **opened;
  const auto size = file.size();
  if (!size || file.is_shared()) return not_erasable("the segment has another name");
  SegmentScanner scanner(file, segment, std::min<std::uint64_t>(*size, extent.to), extent.from, Payloads::skip);
  Erased erased{.until = extent.from};
  bool has_garbage = false;
  while (erased.until < extent.to && erased.until - extent.from < kErasedStepBytes) {
    const auto next = scanner.next();
    if (!next || scanner.damaged_bytes() != 0) return not_erasable("the segment is damaged");
    const std::optional<ScannedRecord>& record = *next;
    erased.until = record ? record->offset + record_bytes(record->head.length) : extent.to;
    if (!record || record->head.kind != RecordKind::put) continue;
    TRY(const bool is_live, index.points_to(record->head.key, segment.number, record->offset));
    if (is_live) continue;
    const auto written = zero_payload(file, *record);
    if (!written) return not_erasable(written.error().message);
    erased.bytes += *written;
    has_garbage = true;
  }
  // Zeros that were found may be those of a process that did not live to sync them.
  if (const auto synced = has_garbage ? file.sync() : Result<void>(); !synced) {
    return synced.error().as(Errc::unavailable);
  }
  return erased;
}

}  // namespace gabion::chunkserver
