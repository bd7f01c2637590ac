// VersionFeed gives one follower every version of a bucket and then every change of one: first a scan, then the changes since
// before the scan began, in order for each key, also across range splits. The consumer stores the cursor together with the
// effects of a batch, and then releases it. See docs/design/version-log.md.
// It keeps no state, so any number of tasks may use it. `metadata` outlives it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/upkeep/version_feed.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::upkeep {

// Sets or removes the version that `stored_key` and `version.sequence()` identify.
struct FeedItem {
  metadata::GroupId group = metadata::kRootGroup;  // that has its manifest
  std::string stored_key;
  // Complete, unless it is removed. A change holds the manifest until it is released or the data is destroyed. A scanned version
  // holds nothing: when its manifest is gone, a later change removes or replaces it.
  metadata::Version version;
  bool removed = false;
  bool added = false;    // it was not stored under this key before; false in a scan
  bool current = false;  // it was the newest of its key at that moment
  // In microseconds, ascending for each key; 0 in a scan. The changes of one command share it and are in one batch.
  std::uint64_t order = 0;
};

struct FeedBatch {
  // Of a scan: strictly ascending by stored key and then descending by sequence, also across batches.
  // Otherwise ascending by order. A bucket in several groups may have a lower order in a later batch, for another key.
  std::vector<FeedItem> items;
  FeedCursor cursor;  // after these items; equal to the one given when there was nothing to do
  bool scan = false;
  bool scan_began = false;  // the first batch of a scan: forget all versions that the scan does not bring again
  bool gap = false;         // with scan_began: the cursor had expired, so some changes were never delivered
  bool scan_ended = false;  // the last batch of a scan
  bool caught_up = false;   // every change that was acknowledged before the call has been delivered
  // Unless scanning or caught up: every change up to this order has been delivered.
  std::uint64_t reached = 0;
};

class VersionFeed {
 public:
  // `follower` is unique among the followers of the bucket, and at most 255 bytes long.
  VersionFeed(metadata::Metadata& metadata, metadata::BucketId bucket, std::string follower)
      : metadata_(metadata), bucket_(bucket), follower_(std::move(follower)) {}

  // About `limit` items from each group. An empty cursor starts following. Any cursor that is not behind the last released one
  // may be given. The changes of a deleted bucket stay readable until stop().
  task<Result<FeedBatch>> next(Context ctx, FeedCursor cursor, std::size_t limit = 1000) const;
  // The changes up to the cursor are not needed again. It costs a commit in each group, so call it only for a cursor that moved.
  task<Result<void>> release(Context ctx, FeedCursor cursor) const;
  task<Result<void>> stop(Context ctx) const;

 private:
  task<Result<FeedBatch>> begin_scan(Context ctx, std::size_t limit, bool gap) const;
  task<Result<FeedBatch>> scan(Context ctx, FeedCursor cursor, std::size_t limit) const;
  metadata::FollowBucket command(metadata::FollowBucket::Action action) const;

  metadata::Metadata& metadata_;
  const metadata::BucketId bucket_;
  const std::string follower_;
};

// Whether the version with this sequence has been delivered.
bool has_passed(const FeedCursor& cursor, std::string_view stored_key, std::uint64_t sequence);

// For data that is to be destroyed: the changes of the bucket so far stay, and hold no manifest any more.
task<Result<void>> drop_holds(Context ctx, metadata::Metadata& metadata, metadata::BucketId bucket);

}  // namespace gabion::gateway::upkeep
