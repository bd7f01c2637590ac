#include "maintenance/backup/repository/catalogue.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "common/crypto/digest.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kTimeBytes = 8;
constexpr std::size_t kRowKeyTail = 1 + 8 + 4 + kTimeBytes;

Error malformed_record() { return {Errc::corrupt, "a record of the catalogue is malformed"}; }

}  // namespace

std::string encode_row_key(const Row& row, std::uint32_t scan) {
  std::string key = row.stored_key();
  key.push_back('\0');
  append_be64(key, row.version().sequence());
  append_be32(key, scan);
  append_be64(key, row.time_us());
  return key;
}

std::string encode_row(Row row) {
  if (row.removed()) return {};
  row.clear_stored_key();
  row.clear_time_us();
  row.clear_added();
  row.mutable_version();  // so that the value is never empty
  return row.SerializeAsString();
}

Result<RowKey> parse_row_key(std::string_view key) {
  if (key.size() < kRowKeyTail || key.find('\0') != key.size() - kRowKeyTail) return malformed_record();
  const char* const tail = key.data() + key.size() - kRowKeyTail + 1;
  RowKey parsed;
  parsed.stored_key = key.substr(0, key.size() - kRowKeyTail);
  parsed.group = key.substr(0, key.size() - kTimeBytes);
  parsed.sequence = load_be64(tail);
  parsed.scan = static_cast<std::uint32_t>(load_be64(tail + 4));
  parsed.time = load_be64(tail + 12);
  return parsed;
}

Result<Row> parse_row(std::string_view key, std::string_view value) {
  TRY(const RowKey parsed, parse_row_key(key));
  Row row;
  if (!value.empty() && !row.ParseFromArray(value.data(), static_cast<int>(value.size()))) return malformed_record();
  row.set_stored_key(std::string(parsed.stored_key));
  row.mutable_version()->set_sequence(parsed.sequence);
  row.set_time_us(parsed.time);
  row.set_removed(value.empty());
  return row;
}

std::string slice_key(const Extent& extent, std::uint32_t data_key) {
  std::string key;
  append_be64(key, extent.manifest());
  std::string slice = key;
  append_be64(slice, extent.offset());
  append_be64(slice, extent.length());
  append_be32(slice, data_key);
  slice += extent.witness();
  key.append(sha256(as_bytes(slice))).resize(kFilteredBytes);
  return key;
}

Runs runs_of_scan(const Head& head, std::uint32_t scan) {
  Runs runs;
  for (const Run& run : head.catalogue()) {
    if (run.last_scan() == 0 || run.last_scan() >= scan) *runs.Add() = run;
  }
  return runs;
}

bool is_purged(const Shelf& shelf, const Row& row) {
  return std::ranges::any_of(row.extents(), [&](const Extent& extent) { return shelf.is_purged(extent.stored().key()); });
}

Damage damage_of(const Shelf& shelf, const Cursor::Hole& hole) {
  const auto first = parse_row_key(hole.first_key);
  const auto last = parse_row_key(hole.last_key);
  if (!first || !last) return shelf.damage("a part of the catalogue is unreadable: " + hole.problem);
  return shelf.damage(fmt::format("a part of the catalogue, from \"{}\" to \"{}\", is unreadable: {}", first->stored_key,
                                  last->stored_key, hole.problem));
}

History::History(Shelf& shelf, Cursor::OnDamage on_damage, Unwanted unwanted)
    : head_(shelf.head()), cursor_(shelf, head_.catalogue(), on_damage, Cursor::Caching::no), unwanted_(std::move(unwanted)) {}

bool History::decide(const RowKey& key, WallMicros until) {
  const auto& points = head_.intervals();
  const bool goes_on = key.scan == head_.scan();
  const bool has_points = !points.empty() && points.rbegin()->scan() == key.scan;
  restorable_ = false;
  if (row_.removed()) return live_group_ == key.group || (goes_on && !has_points);
  if (unwanted_ && unwanted_(row_)) return false;
  restorable_ = std::ranges::any_of(points, [&](const Interval& point) {
    return point.scan() == key.scan && point.from_us() < until && point.to_us() >= key.time;
  });
  return restorable_ || (goes_on && (!has_points || until > points.rbegin()->to_us()));
}

task<Result<bool>> History::next() {
  if (!std::exchange(started_, true)) CO_CHECK(co_await cursor_.seek(std::string(), std::string()));
  while (cursor_.valid()) {
    key_ = cursor_.key();
    CO_TRY(const RowKey key, parse_row_key(key_));
    CO_TRY(row_, parse_row(key_, cursor_.value()));
    CO_CHECK(co_await cursor_.next());
    WallMicros until = std::numeric_limits<WallMicros>::max();
    if (cursor_.valid() && cursor_.key().starts_with(key.group)) {
      CO_TRY(const RowKey following, parse_row_key(cursor_.key()));
      until = following.time;
    }
    if (decide(key, until)) {
      live_group_ = row_.removed() ? std::string_view() : key.group;
      co_return true;
    }
    ++dropped_;
  }
  co_return false;
}

}  // namespace gabion::repository
