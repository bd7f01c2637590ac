// A pass over a bucket writes what its version feed has into the repository, until it has caught up or the flush interval is
// over. It commits the rows together with the feed's cursor, and only then releases the versions that the cluster holds for it.
// So a pass can be interrupted anywhere, and the next one continues from the last commit.
#pragma once

#include <functional>
#include <optional>

#include "maintenance/backup/work.h"

namespace gabion::backup {

// Since the last report.
struct Progress {
  std::uint64_t versions = 0, bytes = 0;
  bool scanning = false;
  bool gap = false;  // changes or their contents were missed for good
};

struct PassOrder {
  PassOrder() = default;
  repository::BucketInfo info;  // with deleted_us, it stops following once it has caught up
  bool thorough = false;        // it commits and releases even without changes, and tries unreadable versions again
  std::uint64_t epoch = 0;      // for the cursor, as the next
  std::uint64_t writer = 0;
  std::uint64_t first_epoch = 0;  // another writer's cursor with a later epoch belongs to another copy of the cluster
  SharedStopFlag stopping;
  std::function<void(const Progress&)> progress;
};

struct Passed {
  Passed() = default;
  std::string found;   // the repository's cursor before the pass
  std::string commit;  // the name of its newest one after the pass
  BucketCursor cursor;
  bool caught_up = false;  // every change that was acknowledged before the pass is in the repository
};

task<Result<Passed>> pass_bucket(const Work& work, Definition definition, repository::Repository repository, PassOrder order);

// The number of changes after the cursor of a commit. nullopt: they are too many, or a scan is needed. Not during a pass.
task<Result<std::optional<std::uint64_t>>> count_unsaved(const Work& work, Definition definition, metadata::BucketId bucket,
                                                         std::string saved_cursor);

// The cluster holds no more versions of the bucket for this backup.
task<Result<void>> stop_following(const Work& work, Definition definition, metadata::BucketId bucket);

}  // namespace gabion::backup
