#include "metadata/state/version_log.h"

#include <algorithm>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

namespace gabion::metadata::apply {
namespace {

constexpr std::size_t kLogEntryBytesMax = 4 * MiB;  // so that an entry fits into an answer
constexpr int kLoggedVersionsAtOnce = 1000;         // that one command releases

using VersionIdentity = std::tuple<BucketId, std::string, std::uint64_t>;
using VersionStates = std::map<VersionIdentity, StoredVersion>;

Result<void> note_state(VersionStates& states, std::string_view row, const Row& value) {
  if (!value) return {};
  const auto [key, current] = keys::key_of_row(row);
  StoredVersion stored;
  stored.current = current;
  if (!stored.version.ParseFromString(*value)) return Error(Errc::corrupt, "a version is damaged");
  VersionIdentity identity(load_be64(row.data()), key, stored.version.sequence());
  states.insert_or_assign(std::move(identity), std::move(stored));
  return {};
}

// The counters of a folder change with each of its files, and follow from them.
std::string without_counters(Version version) {
  if (version.has_entry()) {
    version.mutable_entry()->clear_live();
    version.mutable_entry()->clear_stored();
    version.mutable_entry()->clear_longest();
  }
  return version.SerializeAsString();
}

// A version that becomes current again moves to an earlier row, where a scan may miss it.
bool has_changed(const StoredVersion& before, const StoredVersion& after) {
  return (after.current && !before.current) || without_counters(before.version) != without_counters(after.version);
}

std::map<BucketId, std::vector<VersionChange>> compare_states(const VersionStates& before, VersionStates after) {
  std::map<BucketId, std::vector<VersionChange>> changes;
  for (const auto& [identity, stored] : before) {
    if (after.contains(identity)) continue;
    VersionChange& change = changes[std::get<0>(identity)].emplace_back();
    change.set_stored_key(std::get<1>(identity));
    change.set_removed(true);
    change.mutable_version()->set_sequence(stored.version.sequence());
    change.mutable_version()->set_version_id(stored.version.version_id());
    change.mutable_version()->set_delete_marker(stored.version.delete_marker());
  }
  for (auto& [identity, stored] : after) {
    const auto old = before.find(identity);
    if (old != before.end() && !has_changed(old->second, stored)) continue;
    VersionChange& change = changes[std::get<0>(identity)].emplace_back();
    change.set_stored_key(std::get<1>(identity));
    change.set_added(old == before.end());
    change.set_current(stored.current);
    *change.mutable_version() = std::move(stored.version);
  }
  return changes;
}

std::uint64_t take_order(Transaction& tx, const Step& step) {
  return tx.totals().order = std::max(tx.totals().order + 1, step.time_us);
}

void write_log_entry(Transaction& tx, const Step& step, BucketId bucket, VersionLogEntry entry) {
  entry.set_order(take_order(tx, step));
  entry.set_sequence(tx.totals().sequence);
  tx.write(Table::other, keys::version_log(bucket, entry.order()), entry);
}

// The first entries of a bucket, as many as one command may release.
struct LogFront {
  std::vector<VersionLogEntry> entries;
  bool more = false;
};

Result<LogFront> read_front(Transaction& tx, BucketId bucket, std::uint64_t after, std::uint64_t through) {
  LogFront front;
  if (through <= after) return front;
  const std::string prefix = keys::version_log_of(bucket);
  TRY(const auto rows, after == 0 ? tx.scan_queue(Table::other, prefix)
                                  : tx.scan(Table::other, keys::version_log(bucket, after + 1), keys::successor(prefix)));
  for (int versions = 0; rows->valid() && load_be64(rows->key().data() + prefix.size()) <= through; rows->next()) {
    front.more = versions >= kLoggedVersionsAtOnce;
    if (front.more) break;
    VersionLogEntry& entry = front.entries.emplace_back();
    if (!entry.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "an entry of the version log is damaged");
    }
    versions += entry.changes_size();
  }
  TRY_OK(rows->status());
  return front;
}

Result<void> drop_holds_of(Transaction& tx, const Step& step, const VersionLogEntry& entry) {
  for (const VersionChange& change : entry.changes()) {
    if (change.version().manifest() != 0) TRY_OK(drop_reference(tx, step, change.version().manifest()));
  }
  return {};
}

Result<bool> drop_holds(Transaction& tx, const Step& step, BucketId bucket, Followers row, std::uint64_t through) {
  TRY(const LogFront front, read_front(tx, bucket, row.unheld(), through));
  if (front.entries.empty()) return false;
  for (const VersionLogEntry& entry : front.entries) TRY_OK(drop_holds_of(tx, step, entry));
  row.set_unheld(front.entries.back().order());
  tx.write(Table::other, keys::followers(bucket), row);
  return front.more;
}

Result<Followers> decode_followers(std::string_view stored) {
  Followers row;
  if (row.ParseFromArray(stored.data(), static_cast<int>(stored.size()))) return row;
  return Error(Errc::corrupt, "the followers of a bucket are damaged");
}

std::uint64_t least_released(const Followers& row) {
  std::uint64_t least = UINT64_MAX;
  for (const auto& follower : row.followers()) least = std::min<std::uint64_t>(least, follower.released());
  return least;
}

// Stores the row and erases entries that its followers have released. The row goes with the last follower and entry.
Result<bool> settle_followers(Transaction& tx, const Step& step, BucketId bucket, const Followers& row) {
  TRY(const LogFront front, read_front(tx, bucket, 0, least_released(row)));
  for (const VersionLogEntry& entry : front.entries) {
    tx.erase(Table::other, keys::version_log(bucket, entry.order()));
    if (entry.order() > row.unheld()) TRY_OK(drop_holds_of(tx, step, entry));
  }
  if (row.followers().empty() && !front.more)
    tx.erase(Table::other, keys::followers(bucket));
  else
    tx.write(Table::other, keys::followers(bucket), row);
  tx.set_followed(bucket, !row.followers().empty());
  return front.more;
}

// The position of such a span says nothing about this log. Replicas of earlier releases do not check that.
bool names_merged_span(const Transaction& tx, const FollowBucket& command) {
  return tx.totals().level >= kLevelMerges && tx.range()->is_inner(command.bucket(), command.key());
}

void forget_passed_merges(Followers::Follower& follower) {
  auto& spans = *follower.mutable_merged();
  const auto is_passed = [&follower](const MergedSpan& span) { return span.merged_at() < follower.released(); };
  spans.erase(std::remove_if(spans.begin(), spans.end(), is_passed), spans.end());
}

// The order of the first entry behind `after`; UINT64_MAX: there is none.
Result<std::uint64_t> next_order(Transaction& tx, BucketId bucket, std::uint64_t after) {
  const std::string prefix = keys::version_log_of(bucket);
  TRY(const auto rows, tx.scan(Table::other, keys::version_log(bucket, after + 1), keys::successor(prefix)));
  return rows->valid() ? load_be64(rows->key().data() + prefix.size()) : UINT64_MAX;
}

// Returns whether the bucket needs settle_followers().
Result<bool> remove_lapsed(Transaction& tx, BucketId bucket, Followers& row, WallMicros before) {
  if (!tx.range()->touches(bucket)) row.clear_followers();
  TRY(const bool exists, may_be_followed(tx, bucket));
  const int count = row.followers_size();
  for (int i = count - 1; i >= 0; --i) {
    TRY(const std::uint64_t waiting, next_order(tx, bucket, row.followers(i).released()));
    const bool forgotten = !exists && waiting == UINT64_MAX && row.followers(i).heard_us() < before;
    if (waiting < before || forgotten) row.mutable_followers()->DeleteSubrange(i, 1);
  }
  if (row.followers().empty() || row.followers_size() != count) return true;
  TRY(const std::uint64_t first, next_order(tx, bucket, 0));
  return first <= least_released(row);
}

}  // namespace

Result<void> log_versions(Transaction& tx, const Step& step) {
  TRY(const auto rows, tx.take_followed_rows());
  VersionStates before, after;
  for (const auto& [row, old_value] : rows) {
    std::string value;
    TRY(const bool there, tx.get(Table::objects, row, value));
    TRY_OK(note_state(before, row, old_value));
    Row new_value;
    if (there) new_value = std::move(value);
    TRY_OK(note_state(after, row, new_value));
  }
  for (auto& [bucket, changes] : compare_states(before, std::move(after))) {
    VersionLogEntry entry;
    std::size_t bytes = 0;
    for (VersionChange& change : changes) {
      if (bytes > kLogEntryBytesMax) {
        write_log_entry(tx, step, bucket, std::exchange(entry, {}));
        bytes = 0;
      }
      if (change.version().manifest() != 0) TRY_OK(add_reference(tx, change.version().manifest()));
      bytes += change.ByteSizeLong();
      *entry.add_changes() = std::move(change);
    }
    write_log_entry(tx, step, bucket, std::move(entry));
  }
  return {};
}

Result<CommandResult> follow_bucket(Transaction& tx, const Step& step, const FollowBucket& command) {
  CommandResult result;
  result.set_detail(tx.range()->end_in(command.bucket()));
  Followers row;
  TRY_OK(tx.read(Table::other, keys::followers(command.bucket()), row));
  if (command.action() == FollowBucket::DROP_HOLDS) {
    result.set_revision(std::min<std::uint64_t>(command.released(), tx.totals().order));
    TRY(const bool more, drop_holds(tx, step, command.bucket(), std::move(row), result.revision()));
    result.set_more(more);
    return result;
  }
  auto& followers = *row.mutable_followers();
  auto follower = std::find_if(followers.begin(), followers.end(),
                               [&command](const auto& known) { return known.name() == command.follower(); });
  if (command.action() == FollowBucket::START) {
    result.set_revision(take_order(tx, step));
    result.mutable_version()->set_sequence(tx.totals().sequence);
    // A known follower keeps its place: another worker may be using it.
    if (follower == followers.end()) {
      Followers::Follower& added = *followers.Add();
      added.set_name(command.follower());
      added.set_released(result.revision());
      added.set_heard_us(step.time_us);
    }
  } else if (follower != followers.end() && command.action() == FollowBucket::STOP) {
    followers.erase(follower);
  } else if (follower != followers.end() && !names_merged_span(tx, command)) {
    follower->set_released(std::max(follower->released(), std::min<std::uint64_t>(command.released(), tx.totals().order)));
    follower->set_heard_us(step.time_us);
    forget_passed_merges(*follower);
  }
  TRY(const bool more, settle_followers(tx, step, command.bucket(), row));
  result.set_more(more);
  return result;
}

Result<void> remove_all_followers(Transaction& tx) {
  TRY(const auto rows, tx.scan(Table::other, keys::all_followers()));
  for (; rows->valid(); rows->next()) {
    TRY(Followers row, decode_followers(rows->value()));
    row.clear_followers();
    tx.write(Table::other, std::string(rows->key()), row);
    tx.set_followed(load_be64(rows->key().data() + 1), false);
  }
  return rows->status();
}

// One bucket in each command, because a command cannot scan after it has changed something.
Result<bool> trim_version_logs(Transaction& tx, const Step& step, WallMicros before) {
  TRY(const auto rows, tx.scan(Table::other, keys::all_followers()));
  for (; rows->valid(); rows->next()) {
    const BucketId bucket = load_be64(rows->key().data() + 1);
    TRY(Followers row, decode_followers(rows->value()));
    TRY(const bool due, remove_lapsed(tx, bucket, row, before));
    if (!due) continue;
    TRY_OK(settle_followers(tx, step, bucket, row));
    return true;
  }
  TRY_OK(rows->status());
  return false;
}

}  // namespace gabion::metadata::apply
