// Source is the bucket that is replicated, as a Stream needs it. BucketSource is the real one. All calls come from one thread,
// but from many tasks at once.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/s3/client.h"
#include "metadata/metadata.h"

namespace gabion::replication {

struct Item {
  enum class Kind {
    scanned,  // it was found among the existing versions
    added,
    changed,  // its tags or its lock, or something that a replica does not have
    removed,  // for good
  };
  Item() = default;
  Kind kind = Kind::added;
  std::string key;
  metadata::Version version;
  metadata::GroupId group = 0;
  WallMicros time = 0;   // of the change; 0 if it was scanned
  bool current = false;  // it was the newest of its key then
};

struct Batch {
  Batch() = default;
  std::vector<Item> items;  // scanned ones by key, the newest version first; changes in order for each key
  std::string cursor;       // after them
  bool scan = false;        // the pass over existing versions is not known to be complete
  bool caught_up = false;   // there was nothing more
};

// The bytes of a version, as an S3 client would get them.
class Content {
 public:
  virtual ~Content() = default;
  // The whole range. Nothing of the cluster is held afterwards, so a slow target costs clients nothing.
  virtual task<Result<Bytes>> read(s3client::Range range) = 0;

  std::uint64_t size = 0;
  std::vector<std::uint64_t> parts;  // of the upload that made it; empty: none did
  bool resolved = false;             // it is what a link refers to, so the version's ETag and checksum are not its own

 protected:
  // A copy of exactly `length` bytes. `pieces` outlives the task.
  static task<Result<Bytes>> collect(const s3client::Source& pieces, std::uint64_t length);
};

class Source {
 public:
  virtual ~Source() = default;
  // An empty cursor begins with a scan. Every change comes at least once.
  virtual task<Result<Batch>> next(std::string cursor) = 0;
  // What lies before the cursor is not needed any more.
  virtual task<Result<void>> release(std::string cursor) = 0;
  // True as soon as there may be a change that came after the last such answer; false at `until`.
  virtual task<bool> wait(TimePoint until) = 0;
  // Some versions of a key, the oldest first, that are newer than the one with the id `after`. Empty at the end.
  virtual task<Result<std::vector<Item>>> history(std::string key, std::optional<std::string> after) = 0;
  // For this and Content::read(): not_found if the version is gone, invalid if it can never be read.
  virtual task<Result<std::unique_ptr<Content>>> open(const Item& item) = 0;
};

}  // namespace gabion::replication
