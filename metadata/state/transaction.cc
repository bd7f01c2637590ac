#include "metadata/state/transaction.h"

#include <utility>

#include "common/planted_bugs.h"
#include "metadata/state/block_index.h"
#include "metadata/state/bound_rows.h"
#include "metadata/version_log.pb.h"

namespace gabion::metadata {
namespace {

constexpr std::uint64_t kVersion = 8;
constexpr std::uint64_t kVersionAtLevel0 = 7;  // without the level
constexpr std::size_t kNumbers = 15;
constexpr std::size_t kNumbersOffset = 8 + 16;
constexpr std::string_view kPastAllRows = "\xff";  // no bucket id and no kind of row begins with this byte

std::size_t numbers_of_version(std::uint64_t version) { return version == kVersion ? kNumbers : kNumbers - 1; }

std::shared_ptr<const GroupRange> range_of(const OwnRange& own) {
  return std::make_shared<const GroupRange>(GroupRange{own.group(), own.from(), own.to(), own.verdict() == OwnRange::FROZEN});
}

}  // namespace

Error level_too_new(std::uint64_t level) {
  return {Errc::invalid, fmt::format("the metadata needs feature level {}, and this program supports levels up to {}: "
                                     "install a newer version of Gabion", level, kNewestLevel)};
}

std::string encode_totals(const Totals& totals) {
  std::string row;
  const auto append = [&row](std::uint64_t value) { row.append(reinterpret_cast<const char*>(&value), sizeof value); };
  const std::uint64_t version = totals.level == 0 ? kVersionAtLevel0 : kVersion;
  append(version);
  row.append(totals.cluster.raw());
  const std::uint64_t numbers[kNumbers] = {totals.index, totals.sequence, totals.buckets, totals.objects, totals.repairs,
                                           totals.doomed, totals.uploads, totals.completed, totals.remembered,
                                           totals.ring_epoch, totals.entry, totals.entry_end, totals.oldest_ring,
                                           totals.order, totals.level};
  for (std::size_t i = 0; i < numbers_of_version(version); ++i) append(numbers[i]);
  return row;
}

Result<Totals> decode_totals(std::string_view row) {
  if (row.size() < 8) return Error(Errc::corrupt, "the totals of the metadata state are damaged");
  const auto version = load_le<std::uint64_t>(row.data());
  if (version > kVersion) return Error(Errc::invalid, "the metadata state was written by a newer version");
  const std::size_t numbers = numbers_of_version(version);
  if (version < kVersionAtLevel0 || row.size() != kNumbersOffset + numbers * 8) {
    return Error(Errc::corrupt, "the totals of the metadata state are damaged");
  }
  Totals totals;
  totals.cluster = *ClusterId::from_raw(row.substr(8, 16));
  std::uint64_t* const fields[kNumbers] = {&totals.index, &totals.sequence, &totals.buckets, &totals.objects,
                                           &totals.repairs, &totals.doomed, &totals.uploads, &totals.completed,
                                           &totals.remembered, &totals.ring_epoch, &totals.entry, &totals.entry_end,
                                           &totals.oldest_ring, &totals.order, &totals.level};
  for (std::size_t i = 0; i < numbers; ++i) *fields[i] = load_le<std::uint64_t>(row.data() + kNumbersOffset + i * 8);
  if (totals.level > kNewestLevel) return level_too_new(totals.level);
  return totals;
}

Result<void> Transaction::load() {
  TRY(const Row row, store_.get(Table::other, keys::totals(), ReadMode::wait));
  if (!row) return {};
  TRY(totals_, decode_totals(*row));
  recent_->start_at(totals_.index);
  OwnRange own;
  TRY(const bool divided, read(Table::other, keys::own_range(), own));
  if (divided) range_ = range_of(own);
  TRY_OK(get(Table::other, keys::uncounted(), uncounted_));
  TRY(const bool has_skipped, get(Table::other, keys::skipped(), scratch_));
  if (has_skipped && scratch_.size() != sizeof skipped_) return Error(Errc::corrupt, "the count of skipped numbers is damaged");
  skipped_ = has_skipped ? load_be64(scratch_.data()) : 0;
  return load_followed();
}

void Transaction::set_skipped(std::uint64_t skipped) {
  skipped_ = skipped;
  std::string row;
  append_be64(row, skipped);
  put(Table::other, keys::skipped(), std::move(row));
}

Result<void> Transaction::load_followed() {
  followed_.clear();
  TRY(const auto rows, scan_unchanged(Table::other, keys::all_followers(), keys::successor(keys::all_followers())));
  for (; rows->valid(); rows->next()) {
    Followers row;
    if (!row.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "the followers of a bucket are damaged");
    }
    set_followed(load_be64(rows->key().data() + 1), !row.followers().empty());
  }
  return rows->status();
}

void Transaction::set_followed(BucketId bucket, bool followed) {
  if (followed) followed_.insert(bucket);
  else followed_.erase(bucket);
}

void Transaction::track(const std::string& object_row) {
  if (followed_.empty() || !is_followed(load_be64(object_row.data())) || !range_->owns(object_row)) return;
  const auto [place, is_first] = tracked_.try_emplace(object_row);
  const TableChanges& pending = changes_[static_cast<std::size_t>(Table::objects)];
  if (const auto changed = pending.find(object_row); is_first && changed != pending.end()) place->second.emplace(changed->second);
}

// The store is as it was before the command, because nothing is written once a command has changed something.
Result<std::map<std::string, Row>> Transaction::take_followed_rows() {
  std::map<std::string, Row> rows;
  for (auto& [row, pending] : std::exchange(tracked_, {})) {
    Row& before = rows[row];
    if (!pending) {
      TRY(before, store_.get(Table::objects, row, ReadMode::wait));
    } else if (*pending) {
      TRY(before, unbind_row(Table::objects, row, **std::move(pending), ReadMode::wait));
    }
  }
  return rows;
}

void Transaction::set_range(const OwnRange& own) {
  range_ = range_of(own);
  range_changed_ = true;
  write(Table::other, keys::own_range(), own);
}

void Transaction::set_uncounted(std::string row) {
  if (row == uncounted_) return;
  uncounted_ = std::move(row);
  if (uncounted_.empty()) erase(Table::other, keys::uncounted());
  else put(Table::other, keys::uncounted(), uncounted_);
}

Result<void> Transaction::write_pending() {
  if (!pending_) return {};
  if (!planted(Bug::skip_applied_index)) {
    changes_[static_cast<std::size_t>(Table::other)].insert_or_assign(keys::totals(), encode_totals(totals_));
  }
  recent_->begin_write(changes_, totals_.index);
  TRY_OK(store_.write(changes_));
  // After a split, callers have to look for the new group: they are told that anything may have changed.
  if (std::exchange(range_changed_, false)) recent_->start_at(totals_.index);
  else recent_->end_write(totals_.index);
  for (TableChanges& table : changes_) table.clear();
  pending_ = false;
  return {};
}

Result<void> Transaction::finish() {
  pending_ = true;  // the index moves also when no command changed anything
  return write_pending();
}

Result<bool> Transaction::get(Table table, std::string_view key, std::string& value) {
  const TableChanges& changes = changes_[static_cast<std::size_t>(table)];
  const auto changed = changes.find(key);
  if (changed != changes.end() && !changed->second) return false;
  TRY(Row row, changed != changes.end() ? unbind_row(table, key, *changed->second, ReadMode::wait)
                                        : store_.get(table, key, ReadMode::wait));
  if (row) value = *std::move(row);
  return row.has_value();
}

void Transaction::put(Table table, std::string key, std::string value) {
  if (table == Table::objects) track(key);
  if (totals_.level >= kLevelBoundRows) value = bind_row(table, key, std::move(value));
  empty_[static_cast<std::size_t>(table)].note_row(key);
  changes_[static_cast<std::size_t>(table)].insert_or_assign(std::move(key), std::move(value));
  pending_ = changed_ = true;
}

void Transaction::write(Table table, std::string key, const Manifest& manifest) {
  if (table == Table::manifests) apply::index_manifest(*this, load_be64(key.data()), manifest);
  put(table, std::move(key), manifest.SerializeAsString());
}

void Transaction::erase(Table table, std::string key) {
  if (table == Table::objects) track(key);
  changes_[static_cast<std::size_t>(table)].insert_or_assign(std::move(key), std::nullopt);
  pending_ = changed_ = true;
}

Result<std::unique_ptr<KvIterator>> Transaction::scan(Table table, std::string_view prefix) {
  return scan(table, prefix, keys::successor(prefix));
}

Result<std::unique_ptr<KvIterator>> Transaction::scan(Table table, std::string_view from, std::string upper_bound) {
  TRY_OK(prepare_scans());
  return scan_unchanged(table, from, std::move(upper_bound));
}

Result<std::unique_ptr<KvIterator>> Transaction::scan_queue(Table table, std::string_view prefix) {
  TRY_OK(prepare_scans());
  const std::string upper_bound = keys::successor(prefix);
  auto rows = store_.iterate(table, upper_bound);
  TRY_OK(seek_queue(table, *rows, prefix, upper_bound));
  return rows;
}

Result<void> Transaction::seek_queue(Table table, KvIterator& rows, std::string_view from, std::string_view upper_bound) {
  GABION_CHECK(!changed_, "a command scans a queue after it has changed something");
  EmptySpans& empty = empty_[static_cast<std::size_t>(table)];
  rows.seek(empty.skip(from));
  TRY_OK(rows.status());
  empty.note_empty(from, rows.valid() ? rows.key() : upper_bound.empty() ? kPastAllRows : upper_bound);
  return {};
}

Result<void> Transaction::prepare_scans() {
  GABION_CHECK(!changed_, "a command scans after it has changed something");
  return write_pending();
}

Result<std::unique_ptr<KvIterator>> Transaction::scan_unchanged(Table table, std::string_view from, std::string upper_bound) {
  auto rows = store_.iterate(table, std::move(upper_bound));
  rows->seek(from);
  TRY_OK(rows->status());
  return rows;
}

}  // namespace gabion::metadata
