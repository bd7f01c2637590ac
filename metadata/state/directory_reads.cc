#include "metadata/state/directory_reads.h"

#include <algorithm>

#include "common/bytes.h"
#include "metadata/state/keys.h"

namespace gabion::metadata::reads {

Result<BucketPage> bucket_page(const State& state, std::string_view after, std::size_t limit) {
  if (state.range.group != kRootGroup) return Error(Errc::moved, "only group 0 has the directory of buckets");
  BucketPage page;
  const auto rows = state.store.iterate(Table::other, keys::successor(keys::all_buckets()));
  const std::size_t wanted = std::max<std::size_t>(limit, 1);
  for (rows->seek(keys::bucket_by_name(after) + '\0'); rows->valid() && page.buckets.size() < wanted; rows->next()) {
    if (!page.buckets.emplace_back().ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "the record of a bucket is damaged");
    }
  }
  TRY_OK(rows->status());
  page.more = rows->valid();
  return page;
}

Result<DirectoryChanges> directory_changes(const State& state, const ChangedNames& changed) {
  DirectoryChanges out;
  out.position = changed.position;
  out.known = changed.known;
  for (const std::string& name : changed.names) {
    auto record = bucket(state, name, ReadMode::wait);
    if (record)
      out.changed.push_back(*std::move(record));
    else if (record.error().code == Errc::not_found)
      out.removed.push_back(name);
    else
      return record.error();
  }
  return out;
}

Result<Revisions> revisions(const State& state, std::uint64_t directory, ReadMode mode) {
  if (state.range.group != kRootGroup) return Error(Errc::moved, "only group 0 has revisions");
  TRY(const Row cluster, state.store.get(Table::other, keys::cluster_state(), mode));
  TRY(const Row records, state.store.get(Table::other, keys::record_feed(), mode));
  RecordFeed feed;
  if ((cluster && cluster->size() < sizeof(std::uint64_t)) || (records && !feed.ParseFromString(*records))) {
    return Error(Errc::corrupt, "a revision of group 0 is damaged");
  }
  return Revisions{cluster ? load_le<std::uint64_t>(cluster->data()) : 0, feed.latest(), directory};
}

}  // namespace gabion::metadata::reads
