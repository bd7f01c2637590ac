#include "gateway/upkeep/follower.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <utility>

#include "metadata/lineage.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::size_t kEntriesPerPage = 200;
constexpr int kPagesAtOnce = 50;                  // of one bucket, before it is another's turn
constexpr WallMicros kClocksDiffer = 60'000'000;  // the most that the clocks of a journal's writers differ

Told::Journal* find_journal(Told& told, metadata::GroupId group) {
  for (Told::Journal& journal : *told.mutable_journals()) {
    if (journal.group() == group) return &journal;
  }
  return nullptr;
}

void add_journal(Told& told, metadata::GroupId group, std::uint64_t sequence) {
  Told::Journal& journal = *told.add_journals();
  journal.set_group(group);
  journal.set_sequence(sequence);
}

// A new group has its parent's entries of its keys, with the same sequences. If the cluster state has no record
// of the parent, more entries are delivered twice.
std::uint64_t inherited_sequence(Told& told, metadata::GroupId group, const metadata::ClusterState& state) {
  const auto has_journal = [&told](metadata::GroupId other) { return find_journal(told, other) != nullptr; };
  const auto parent = metadata::predecessor_group(group, state, has_journal);
  if (const Told::Journal* const journal = parent ? find_journal(told, *parent) : nullptr) return journal->sequence();
  std::uint64_t least = UINT64_MAX;
  for (const Told::Journal& journal : told.journals()) least = std::min(least, journal.sequence());
  return least;
}

}  // namespace

std::string Follower::cursor_name(metadata::BucketId bucket) { return fmt::format("{:016x}", bucket); }

task<Result<Follower::Groups>> Follower::read_groups(Context ctx, metadata::BucketId bucket) {
  return metadata_.groups_of(ctx, {bucket});
}

task<Result<Told>> Follower::cursor(Context ctx, metadata::BucketId bucket, WallMicros since, const Groups& groups, Told start) {
  Told told;
  if (!told.ParseFromString(claims_.find(cursor_name(bucket)).value)) told.Clear();
  const bool is_new = told.journals().empty();
  if (is_new) told = std::move(start);
  const bool starts_by_time = told.journals().empty();
  for (const metadata::GroupId group : groups) {
    if (find_journal(told, group) != nullptr) continue;
    if (starts_by_time) {
      CO_TRY(const std::uint64_t beginning, co_await find_beginning(ctx, bucket, since, group));
      add_journal(told, group, beginning);
    } else {
      CO_TRY(const auto current, co_await metadata_.cluster_state(ctx));
      add_journal(told, group, inherited_sequence(told, group, current.state));
    }
  }
  // A group that has lost the bucket may get it back in a merge, and its old position would then look expired.
  auto& journals = *told.mutable_journals();
  const auto has_left = [&groups](const Told::Journal& journal) { return std::ranges::count(groups, journal.group()) == 0; };
  const auto left = std::remove_if(journals.begin(), journals.end(), has_left);
  const bool has_changed = is_new || left != journals.end();
  journals.erase(left, journals.end());
  if (has_changed) CO_CHECK(co_await store(ctx, bucket, told));
  co_return told;
}

// The last entry that is older than `since`, by binary search: journals are long, and nearly in the order of their times.
task<Result<std::uint64_t>> Follower::find_beginning(Context ctx, metadata::BucketId bucket, WallMicros since,
                                                     metadata::GroupId group) {
  since -= std::min(since, kClocksDiffer);
  std::uint64_t before = 0, behind = UINT64_MAX, trimmed = 0;
  while (behind - before > 1) {
    const std::uint64_t middle = before + (behind - before) / 2;
    CO_TRY(const auto next, co_await metadata_.journal(ctx, group, bucket, middle, 1));
    trimmed = next.trimmed;
    if (next.entries.empty() || next.entries.front().time_us() >= since)
      behind = middle;
    else
      before = std::min<std::uint64_t>(next.entries.front().sequence(), behind);
  }
  co_return std::max(before, trimmed);
}

task<Result<void>> Follower::store(Context ctx, metadata::BucketId bucket, const Told& told) {
  std::string name = cursor_name(bucket);
  const std::uint64_t revision = claims_.find(name).revision;
  co_return co_await claims_.write(ctx, std::move(name), revision, told.SerializeAsString());
}

task<Result<bool>> Follower::follow(Context ctx, metadata::BucketId bucket, Told told, const Groups& groups, Sink& sink) {
  for (const metadata::GroupId group : groups) {
    CO_TRY(const bool same_groups, co_await follow_group(ctx, bucket, group, told, groups, sink));
    if (!same_groups) co_return false;
  }
  co_return true;
}

task<Result<bool>> Follower::follow_group(Context ctx, metadata::BucketId bucket, metadata::GroupId group, Told& told,
                                          const Groups& groups, Sink& sink) {
  Told::Journal& journal = *find_journal(told, group);
  for (int pages = 1; pages <= kPagesAtOnce && !sink.stopping(); ++pages) {
    const std::uint64_t from = journal.sequence();
    CO_TRY(auto page, co_await metadata_.journal(ctx, group, bucket, from, kEntriesPerPage));
    // The last entries may be of keys that another group has now. The cursor passes them, or it would expire when they are
    // trimmed.
    const std::uint64_t reached = page.entries.empty() ? std::max(page.head, page.trimmed) : page.entries.back().sequence();
    if (reached <= from) break;
    // The page may lack the entries of keys that went to a new group meanwhile. That group must first inherit this cursor.
    CO_TRY(const auto now, co_await read_groups(ctx, bucket));
    if (now != groups) co_return false;
    if (from < page.trimmed) {
      journal.set_sequence(page.trimmed);
      sink.expired(group, from, page.trimmed);
      CO_CHECK(co_await store(ctx, bucket, told));
      continue;
    }
    const bool last = page.entries.size() < kEntriesPerPage || pages == kPagesAtOnce;
    bool effective = false;
    if (!page.entries.empty()) {
      CO_TRY(effective, co_await sink.deliver(std::move(page.entries)));
    }
    journal.set_sequence(reached);
    if (effective || last) CO_CHECK(co_await store(ctx, bucket, told));
    if (last) break;
  }
  co_return true;
}

}  // namespace gabion::gateway::upkeep
