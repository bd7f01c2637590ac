// Transaction is what commands are applied in: it reads through its own changes to the store, and writes the changes of many
// commands as one batch together with the totals, of which the applied index is one. Used by one thread.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>

#include "common/check.h"
#include "common/ids.h"
#include "metadata/state/empty_spans.h"
#include "metadata/state/group_range.h"
#include "metadata/state/keys.h"
#include "metadata/state/kv_store.h"
#include "metadata/state/recent_changes.h"
#include "metadata/state/replay_levels.h"

namespace gabion::metadata {

// One row, written with every batch.
struct Totals {
  ClusterId cluster;           // whose commands these are
  std::uint64_t index = 0;     // of the last command applied: how many there were
  std::uint64_t sequence = 0;  // of the last journal entry
  std::uint64_t buckets = 0;
  std::uint64_t objects = 0;
  std::uint64_t repairs = 0;
  std::uint64_t doomed = 0;
  std::uint64_t uploads = 0;
  std::uint64_t completed = 0;  // uploads that are remembered
  std::uint64_t remembered = 0;  // commands with an id, ever
  std::uint64_t ring_epoch = 0;  // of the cluster state
  std::uint64_t entry = 0;       // of the group's log: everything up to it is applied
  std::uint64_t entry_end = 0;   // `index` behind that entry: what is beyond it belongs to the next one
  std::uint64_t oldest_ring = 0;  // blocks placed by earlier ones are not taken any more; 0: none has been dropped
  std::uint64_t order = 0;        // of the last journal entry: see there
  std::uint64_t level = 0;        // the group's feature level
};
std::string encode_totals(const Totals& totals);
Result<Totals> decode_totals(std::string_view row);
Error level_too_new(std::uint64_t level);

class Transaction {
 public:
  explicit Transaction(KvStore& store) : store_(store) {}
  Result<void> load();
  // The next command starts: scans are allowed until it changes something.
  void begin() {
    changed_ = false;
    slices_dropped_ = 0;
  }
  // Everything is in the store. After an error the transaction is of no use any more.
  Result<void> finish();

  Result<bool> get(Table table, std::string_view key, std::string& value);
  template <class Message>
  Result<bool> read(Table table, std::string_view key, Message& message) {
    TRY(const bool found, get(table, key, scratch_));
    if (found && !message.ParseFromString(scratch_)) return Error(Errc::corrupt, "a record of the metadata state is damaged");
    return found;
  }
  Result<bool> exists(Table table, std::string_view key) { return get(table, key, scratch_); }
  void put(Table table, std::string key, std::string value);
  template <class Message>
  void write(Table table, std::string key, const Message& message) {
    put(table, std::move(key), message.SerializeAsString());
  }
  // Also adds its blocks to the block index, so that no command can forget that.
  void write(Table table, std::string key, const Manifest& manifest);
  void erase(Table table, std::string key);
  // All rows whose keys begin with `prefix`. Only before the command has changed anything: what earlier commands changed is
  // written first, so that the store alone has it all.
  Result<std::unique_ptr<KvIterator>> scan(Table table, std::string_view prefix);
  Result<std::unique_ptr<KvIterator>> scan(Table table, std::string_view from, std::string upper_bound);
  // scan() for rows that are erased from the front. It does not step over the same tombstones again.
  Result<std::unique_ptr<KvIterator>> scan_queue(Table table, std::string_view prefix);
  // The same for a later seek of such a scan. `upper_bound` is that of the scan.
  Result<void> seek_queue(Table table, KvIterator& rows, std::string_view from, std::string_view upper_bound);
  // For a command that has to scan after it has changed something: it calls prepare_scans() first, and scan_unchanged() then
  // gives the rows as they were before the command.
  Result<void> prepare_scans();
  Result<std::unique_ptr<KvIterator>> scan_unchanged(Table table, std::string_view from, std::string upper_bound);

  Totals& totals() { return totals_; }
  const Totals& totals() const { return totals_; }
  // What the group owns: another object after each change.
  const std::shared_ptr<const GroupRange>& range() const { return range_; }
  void set_range(const OwnRange& range);
  // What the batches written so far have changed. The object itself may be read from any thread.
  std::shared_ptr<const RecentChanges> recent_changes() const { return recent_; }
  // The row of the objects table from which on nothing is counted yet (counts.h); empty: everything is counted.
  const std::string& uncounted() const { return uncounted_; }
  void set_uncounted(std::string row);
  // What is added to the index of a command to make ids and revisions: see SkipLostNumbers.
  std::uint64_t skipped() const { return skipped_; }
  void set_skipped(std::uint64_t skipped);
  // Buckets that were found to be taken: saves a lookup for each command.
  std::unordered_set<std::uint64_t>& known_buckets() { return known_buckets_; }
  // Changes of the objects of a followed bucket are tracked, as far as the group owns them: see version_log.h.
  bool is_followed(BucketId bucket) const { return followed_.contains(bucket); }
  void set_followed(BucketId bucket, bool followed);
  // The rows that were changed since the last call, with the values that they had before.
  Result<std::map<std::string, Row>> take_followed_rows();
  // By the command that is being applied.
  int& slices_dropped() { return slices_dropped_; }

 private:
  Result<void> write_pending();
  Result<void> load_followed();
  void track(const std::string& object_row);

  KvStore& store_;
  Changes changes_;
  std::array<EmptySpans, kTables> empty_;
  Totals totals_;
  std::shared_ptr<const GroupRange> range_ = std::make_shared<GroupRange>();
  const std::shared_ptr<RecentChanges> recent_ = std::make_shared<RecentChanges>();
  bool range_changed_ = false;  // by the pending batch
  bool pending_ = false;
  bool changed_ = false;
  int slices_dropped_ = 0;
  std::string scratch_;
  std::string uncounted_;
  std::uint64_t skipped_ = 0;
  std::unordered_set<std::uint64_t> known_buckets_;
  std::unordered_set<BucketId> followed_;
  std::map<std::string, std::optional<Row>> tracked_;  // each with what the pending batch had of it, if anything
};

}  // namespace gabion::metadata
