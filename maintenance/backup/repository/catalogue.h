// The records of a bucket's catalogue and index.
//   catalogue  stored key | 0x00 | u64 sequence | u32 scan | u64 time  ->  Row without key and time; empty for a removal
//   index      u64 manifest | 16 bytes of a hash of the slice | salt    ->  Stored
// Numbers are big-endian. A catalogue record holds from its time until that of the next record of the same version and scan.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "maintenance/backup/repository/runs.h"

namespace gabion::repository {

inline constexpr std::size_t kFolderDigits = 16;  // at the start of a disk's stored key

struct RowKey {
  std::string_view stored_key;
  std::string_view group;  // the whole key but the time
  std::uint64_t sequence = 0;
  std::uint32_t scan = 0;
  WallMicros time = 0;
};

std::string encode_row_key(const Row& row, std::uint32_t scan);
std::string encode_row(Row row);
Result<RowKey> parse_row_key(std::string_view key);
Result<Row> parse_row(std::string_view key, std::string_view value);

// The start of an extent's key in the index: kFilteredBytes.
std::string slice_key(const Extent& extent, std::uint32_t data_key);

// Those of the catalogue that may have records of this scan or a later one.
Runs runs_of_scan(const Head& head, std::uint32_t scan);

// Whether a part of its content was purged with a KMS key.
bool is_purged(const Shelf& shelf, const Row& row);
Damage damage_of(const Shelf& shelf, const Cursor::Hole& hole);

// Streams the records of a catalogue that some points, or the points to come, depend on.
class History {
 public:
  // Whether a row is to be left out although a point has it. It is asked for every row.
  using Unwanted = std::function<bool(const Row&)>;

  // The points and the scan that goes on are those of the shelf's head.
  History(Shelf& shelf, Cursor::OnDamage on_damage, Unwanted unwanted);
  // False at the end.
  task<Result<bool>> next();
  const std::string& key() const { return key_; }
  Row& row() { return row_; }
  bool restorable() const { return restorable_; }  // a point has this row
  std::uint64_t dropped() const { return dropped_; }
  std::vector<Cursor::Hole> take_holes() { return cursor_.take_holes(); }

 private:
  bool decide(const RowKey& key, WallMicros until);

  const Head& head_;
  Cursor cursor_;
  const Unwanted unwanted_;
  bool started_ = false;
  std::string key_;
  Row row_;
  bool restorable_ = false;
  std::string live_group_;  // of the last record that was kept, unless that was a removal
  std::uint64_t dropped_ = 0;
};

}  // namespace gabion::repository
