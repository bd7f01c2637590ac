// Records: small values by key in group 0, opaque to the metadata, with a feed of what changed. Each record has two rows: its
// revision by its key, and itself by its revision. What was erased leaves a row of the second kind alone, the last kErasedMax of
// which are kept at least.
#include "metadata/state/apply.h"

namespace gabion::metadata::apply {
namespace {

constexpr std::uint64_t kErasedMax = 10'000;

Result<std::uint64_t> revision_of(Transaction& tx, const std::string& key) {
  std::string row;
  TRY(const bool found, tx.get(Table::other, keys::record_revision(key), row));
  if (!found) return 0;
  if (row.size() != 8) return Error(Errc::corrupt, "the revision of a record is damaged");
  return load_be64(row.data());
}

// The older ones of what was erased, once there are twice as many as are kept: so one scan serves many deletions.
Result<std::vector<std::string>> find_forgotten(Transaction& tx, const RecordFeed& feed) {
  std::vector<std::string> old;
  if (feed.erased() < 2 * kErasedMax) return old;
  TRY(const auto rows, tx.scan(Table::other, keys::all_records()));
  for (; rows->valid() && old.size() < kErasedMax; rows->next()) {
    Record record;
    if (!record.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "a record is damaged");
    }
    if (record.erased()) old.emplace_back(rows->key());
  }
  TRY_OK(rows->status());
  return old;
}

// The name of a bucket that somebody owns.
Result<std::optional<std::string>> find_bucket_of(Transaction& tx, const std::string& owner) {
  const std::string prefix = keys::owned_buckets(owner);
  TRY(const auto rows, tx.scan(Table::other, prefix));
  if (!rows->valid()) return std::optional<std::string>();
  return std::optional(std::string(rows->key().substr(prefix.size())));
}

}  // namespace

Result<CommandResult> change_records(Transaction& tx, const Step& step, ChangeRecords& command) {
  for (const RecordCheck& check : command.checks()) {
    TRY(const std::uint64_t revision, revision_of(tx, check.key()));
    if (revision != check.revision()) return refuse(STALE, check.key());
  }
  if (!command.without_buckets().empty()) {
    TRY(const auto owned, find_bucket_of(tx, command.without_buckets()));
    if (owned) return refuse(BUCKET_EXISTS, *owned);
  }
  RecordFeed feed;
  TRY_OK(tx.read(Table::other, keys::record_feed(), feed));
  TRY(auto forgotten, find_forgotten(tx, feed));
  for (std::string& row : forgotten) {
    feed.set_forgotten(keys::revision_in_row(row));
    feed.set_erased(feed.erased() - 1);
    tx.erase(Table::other, std::move(row));
  }
  for (Record& record : *command.mutable_records()) {
    TRY(const std::uint64_t before, revision_of(tx, record.key()));
    if (before != 0) tx.erase(Table::other, keys::record(before, record.key()));
    if (record.erased() && before == 0) continue;
    record.set_revision(step.index);
    tx.write(Table::other, keys::record(step.index, record.key()), record);
    if (record.erased()) {
      tx.erase(Table::other, keys::record_revision(record.key()));
      feed.set_erased(feed.erased() + 1);
    } else {
      std::string revision;
      append_be64(revision, step.index);
      tx.put(Table::other, keys::record_revision(record.key()), std::move(revision));
    }
  }
  feed.set_latest(step.index);
  tx.write(Table::other, keys::record_feed(), feed);
  CommandResult result;
  result.set_revision(step.index);
  return result;
}

}  // namespace gabion::metadata::apply
