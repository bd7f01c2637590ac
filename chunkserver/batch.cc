#include "chunkserver/batch.h"

#include "common/check.h"
#include "common/planted_bugs.h"

namespace gabion::chunkserver {
namespace {

constexpr std::byte kZeros[kAppendAlignment] = {};

}  // namespace

Batch::Batch(ShardIndex& index, const SegmentTable& table, const DriveId& drive, const LogPlace& place,
             const LogPosition& from, std::size_t heads_max)
    : name_{drive, place.segment}, alignment_(place.alignment), owns_pages_from_(place.owns_pages_from), offset_(place.offset),
      next_sequence_(from.next_sequence), now_(from.time), update_(index, table, now_) {
  heads_.reserve(heads_max);
}

// Returns the offset of the record.
std::uint64_t Batch::append_head(const RecordHead& head, ByteView table) {
  const std::size_t bytes = kRecordHeadBytes + table.size();
  GABION_CHECK(heads_.size() + bytes <= heads_.capacity(), "the bound of a batch's heads is too small");
  const std::size_t at = heads_.size();
  heads_.resize(at + bytes);
  encode_head(name_, offset_, head, table, heads_.data() + at);
  pieces_.emplace_back(heads_.data() + at, bytes);
  return offset_;
}

void Batch::append_padding(const RecordHead& head) {
  const std::size_t bytes = record_bytes(head.length);
  const std::size_t padding = bytes - head_bytes(head.length) - head.length;
  if (padding != 0) pieces_.emplace_back(kZeros, padding);
  offset_ += bytes;
}

void Batch::pad_to_alignment() {
  const std::size_t zeros = rounded_up(offset_, alignment_) - offset_;
  if (zeros != 0) pieces_.emplace_back(kZeros, zeros);
  offset_ += zeros;
}

Result<void> Batch::append_shard(RecordHead head, ByteView table, std::span<const Bytes> payload) {
  head.owns_pages = head.length >= owns_pages_from_;
  if (head.owns_pages) pad_to_alignment();
  const std::uint64_t offset = append_head(head, table);
  for (const Bytes& piece : payload) {
    if (!piece.empty()) pieces_.push_back(piece.view());
  }
  append_padding(head);
  if (head.owns_pages && !planted(Bug::punch_shared_page)) pad_to_alignment();
  return update_.place(head.key, {.segment = name_.number,
                                  .sequence = head.sequence,
                                  .offset = static_cast<std::uint32_t>(offset),
                                  .length = head.length,
                                  .owns_pages = head.owns_pages});
}

Result<void> Batch::put(const NewShard& shard) {
  if (shard.length >= kPageAlignedFrom && !empty()) pad_to_alignment();
  const RecordHead head{.key = shard.key, .length = shard.length, .sequence = next_sequence_++};
  return append_shard(head, as_bytes(shard.table), shard.pieces);
}

Result<void> Batch::remove(std::span<const ShardKey> keys) {
  TRY(const auto entries, update_.find_many(keys));
  for (std::size_t i = 0; i < keys.size(); ++i) {
    const auto& known = entries[i];
    if (!known || update_.has_removed(keys[i])) continue;  // a key may be named twice
    const RecordHead head{.kind = RecordKind::tombstone,
                          .key = keys[i],
                          .sequence = next_sequence_++,
                          .first = known->oldest,
                          .last = known->segment};
    append_head(head, {});
    append_padding(head);
    update_.remove(keys[i], *known);
    update_.count_tombstone(name_.number);
  }
  return {};
}

Result<void> Batch::move(SegmentNumber from, const MovedRecord& record) {
  if (record.head.kind == RecordKind::tombstone) {
    append_head(record.head, {});
    append_padding(record.head);
    update_.count_tombstone(name_.number);
    return {};
  }
  TRY(const auto known, update_.find(record.head.key));
  if (!known || known->segment != from || known->offset != record.offset) return {};
  return append_shard(record.head, record.table.view(), std::span(&record.payload, 1));
}

const IndexBatch& Batch::index_batch(const LogPosition& known, std::uint64_t segment_bytes) {
  update_.set_segment_bytes(name_.number, segment_bytes);
  return update_.finish(known);
}

}  // namespace gabion::chunkserver
