// A Reader streams the state of one bucket at one time: by key, and the versions of a key from the oldest to the newest. One call
// of next() at a time. content() may be called from any task on any thread, and its streams may outlive the reader.
// Memory: a cache of 32 MiB, and up to 32 MiB for each batch whose entries are alive.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "maintenance/backup/repository/repository.h"

namespace gabion::repository {

class Prefetched;

struct Query {
  Query() = default;
  std::optional<WallMicros> at;  // nullopt, or a time after the last point: the last point
  std::string prefix;
  std::string after;          // only keys after this one
  bool contents = false;      // small contents are fetched with their batch, in a few large reads
  bool checks_packs = false;  // by one listing, for Entry.damage
};

// The interval that `at` is read from. A time after the last point becomes that point.
Result<Interval> interval_at(const SavedBucket& bucket, WallMicros& at);

struct Entry {
  Entry() = default;
  // For a disk, the path. Every folder row is an entry whose key ends with '/', hidden and deleted ones too.
  std::string key;
  Row row;
  bool latest = false;  // the last version of its key
  bool purged = false;  // its content was purged with a KMS key
  std::string damage;   // a pack of its content is missing or cut short
  std::shared_ptr<const Prefetched> prefetched;
};

struct Batch {
  Batch() = default;
  std::vector<Entry> entries;  // at most 1,000. The versions of a key may continue in the next batch
  // Parts of the catalogue that cannot be read. Keys in their ranges may be absent, outdated, or present although deleted.
  std::vector<Damage> damage;
  bool last = false;
};

class Reader {
 public:
  // not_found: there is no such bucket. invalid: that time cannot be restored; the message names the nearest ones that can.
  static task<Result<std::unique_ptr<Reader>>> open(Repository repository, std::string bucket_id, Query query);
  virtual ~Reader() = default;

  virtual const SavedBucket& bucket() const = 0;
  virtual WallMicros at() const = 0;
  virtual task<Result<Batch>> next() = 0;
  // A stream of the verified content, empty at its end. It fails with corrupt if this object is damaged, missing or purged.
  virtual std::function<task<Result<Bytes>>()> content(const Entry& entry) const = 0;
};

}  // namespace gabion::repository
