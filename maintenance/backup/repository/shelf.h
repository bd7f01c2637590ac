// A Shelf is the part of a repository that belongs to one bucket, or to the configuration snapshots: heads/ID, keys/ID, tables/ID
// and packs/ID. It has the newest head in memory, which its user changes and commits. key() is thread-safe while the head is not
// changed; the rest belongs to one executor.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "maintenance/backup/repository/files.h"
#include "maintenance/backup/repository/pages.h"

namespace gabion::repository {

inline constexpr const char* kHeads = "heads";
inline constexpr const char* kKeys = "keys";
inline constexpr const char* kTables = "tables";
inline constexpr const char* kPacks = "packs";
inline constexpr std::size_t kNameBytes = 16;

// The generation of the head with this file name, or of its copy. nullopt: it is no head.
std::optional<std::uint64_t> generation_of(std::string_view name);
// Of all that have a head or a key, the configuration's included.
task<Result<std::vector<std::string>>> shelf_ids(Repository repository);
// Cuts off what the head's intervals have after that time.
void end_intervals(Head& head, WallMicros last);

class Shelf {
 public:
  // Damage is no error here: see problem().
  static task<Result<std::shared_ptr<Shelf>>> load(Repository repository, std::string id);
  // not_found if it does not exist, and corrupt if it has no readable head.
  static task<Result<std::shared_ptr<Shelf>>> load_readable(Repository repository, std::string id);
  // Creates it if need be. corrupt as above.
  static task<Result<std::shared_ptr<Shelf>>> load_to_write(Repository repository, std::string id, BucketInfo info);
  Shelf(Repository repository, std::string id) : repository_(std::move(repository)), id_(std::move(id)) {}

  Head& head() { return head_; }
  const std::string& head_name() const { return head_name_; }  // empty: none could be read
  // Not empty: the newest head is unreadable, and head() is an older one or empty.
  const std::string& problem() const { return problem_; }
  bool exists() const { return !head_name_.empty() || !problem_.empty(); }
  SavedBucket summary() const;
  Damage damage(std::string problem) const;

  // Stores head() as the next generation. conflict: another head was stored since this one was loaded.
  task<Result<void>> commit();

  // The number of the data key for a KMS key. A new key is stored at once, and is part of the next commit.
  task<Result<std::uint32_t>> key_for(std::string kms_key);
  task<Result<SecretKey>> key(std::uint32_t number);
  bool is_purged(std::uint32_t key) const;
  const DamagedPack* damaged(const Piece& piece) const;  // nullptr: its pack is not known to be
  bool is_damaged(const Stored& stored) const;

  std::string folder(std::string_view kind) const;
  std::string path(std::string_view kind, std::string_view raw_name) const;
  Twin head_file(const std::string& name) const;
  Twin key_file(const DataKey& key) const;
  // One frame of a table file.
  task<Result<Twin>> table_frame(std::string file, std::uint32_t offset, std::uint32_t length);

  Target& target() const { return repository_.target(); }
  const Environment& environment() const { return repository_.environment(); }
  PageCache& cache() { return cache_; }

 private:
  Twin frame(const SecretKey& key, std::string name, std::uint64_t offset, std::size_t length) const;
  // At least `count` names of heads if there are so many, the newest first.
  task<Result<std::vector<std::string>>> newest_heads(std::size_t count);

  const Repository repository_;
  const std::string id_;
  Head head_;
  std::string head_name_;
  std::string newest_name_;  // readable or not
  std::string problem_;
  PageCache cache_;
  std::mutex mutex_;
  std::map<std::uint32_t, SecretKey> keys_;  // guarded by mutex_
};

}  // namespace gabion::repository
