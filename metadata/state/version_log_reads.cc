#include <algorithm>
#include <string>
#include <utility>

#include "metadata/state/version_log.h"

namespace gabion::metadata::reads {
namespace {

constexpr std::size_t kVersionPageBytes = 4 * MiB;

Result<void> scan_stored_versions(const KvStore& store, const VersionLogRequest& request, VersionLogPage& page) {
  const BucketId bucket = request.bucket();
  const auto rows = store.iterate(
      Table::objects, page.end().empty() ? keys::successor(keys::rows_from(bucket, {})) : keys::rows_from(bucket, page.end()));
  rows->seek(request.has_below_sequence() ? keys::version_row(bucket, request.key(), request.below_sequence()) + '\0'
                                          : keys::rows_from(bucket, request.key()));
  VersionLogEntry& entry = *page.add_entries();
  for (std::size_t bytes = 0; rows->valid(); rows->next()) {
    if (bytes > kVersionPageBytes || std::cmp_greater_equal(entry.changes_size(), std::max(request.limit(), 1U))) break;
    VersionChange& change = *entry.add_changes();
    const auto [key, current] = keys::key_of_row(rows->key());
    change.set_stored_key(std::string(key));
    change.set_current(current);
    if (!change.mutable_version()->ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "a version is damaged");
    }
    bytes += rows->key().size() + rows->value().size();
  }
  page.set_more(rows->valid());
  return rows->status();
}

Result<bool> can_continue(const State& state, const VersionLogRequest& request, VersionLogPage& page) {
  TRY(const Row stored, state.store.get(Table::other, keys::followers(request.bucket()), ReadMode::wait));
  Followers row;
  if (stored && !row.ParseFromString(*stored)) return Error(Errc::corrupt, "the followers of a bucket are damaged");
  const auto follower = std::ranges::find(row.followers(), request.follower(), &Followers::Follower::name);
  if (follower == row.followers().end()) return false;
  for (const MergedSpan& span : follower->merged()) {
    if (state.range.owns(request.bucket(), span.start())) *page.add_merged() = span;
  }
  // The range may have been split off again where it was merged. The caller compares its position with that span's.
  return follower->released() <= request.after() || std::ranges::count(page.merged(), request.key(), &MergedSpan::start) != 0;
}

// After a split both groups have the earlier entries, and each reports the changes of its own keys.
Result<void> read_logged_changes(const KvStore& store, const VersionLogRequest& request, VersionLogPage& page) {
  const auto rows = store.iterate(Table::other, keys::successor(keys::version_log_of(request.bucket())));
  rows->seek(keys::version_log(request.bucket(), request.after()) + '\0');
  const auto is_elsewhere = [&](const VersionChange& change) {
    return change.stored_key() < request.key() || (!page.end().empty() && change.stored_key() >= page.end());
  };
  for (std::size_t bytes = 0, versions = 0; rows->valid(); rows->next()) {
    if (bytes > kVersionPageBytes || versions >= std::max(request.limit(), 1U)) break;
    VersionLogEntry& entry = *page.add_entries();
    if (!entry.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "an entry of the version log is damaged");
    }
    bytes += rows->value().size();
    auto& changes = *entry.mutable_changes();
    versions += static_cast<std::size_t>(changes.size());
    changes.erase(std::remove_if(changes.begin(), changes.end(), is_elsewhere), changes.end());
  }
  page.set_more(rows->valid());
  return rows->status();
}

}  // namespace

Result<VersionLogPage> version_log(const State& state, const VersionLogRequest& request) {
  if (!state.range.owns(request.bucket(), request.key())) return Error(Errc::moved, "another group has the key");
  VersionLogPage page;
  page.set_group(state.range.group);
  page.set_end(state.range.end_in(request.bucket()));
  if (request.scan()) {
    TRY_OK(scan_stored_versions(state.store, request, page));
    return page;
  }
  // The span was merged away. Its changes come with those of the group's first span.
  if (state.range.is_inner(request.bucket(), request.key())) return page;
  // The follower is checked last: it is removed or advanced no later than the entries that it needed.
  TRY_OK(read_logged_changes(state.store, request, page));
  TRY(const bool complete, can_continue(state, request, page));
  if (!complete) page.clear_entries();
  page.set_expired(!complete);
  return page;
}

}  // namespace gabion::metadata::reads
