// A Pass is one walk over a bucket of the repository at the job's time, and what the ways to restore it share: reading its
// entries, and loading one of them. Everything that it is given outlives it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "common/crypto/digest.h"
#include "maintenance/backup/repository/reader.h"
#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/tracker.h"
#include "maintenance/loader/loader.h"

namespace gabion::backup::restore {

// A folder row of a disk that exists only for the rows below it.
bool is_hidden_folder(const repository::Entry& entry);
// What a client would get for its key.
bool is_current_object(const repository::Entry& entry);
// Also a folder of a disk that only its children imply.
bool is_live_entry(const repository::Entry& entry);

Error bucket_gone(std::string_view name);

class Pass {
 public:
  Pass(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket)
      : services_(services), tracker_(tracker), source_(source), bucket_(bucket) {}

  // --- For one task ---
  // For the job's own prefix, it reads Progress.saved_prefix if there is one, and gives the entries today's paths. Another call
  // begins a new walk.
  task<Result<void>> open(std::string prefix, std::string after, bool with_contents);
  // From then on, entries lack the ACL grants that were revoked after the job's time.
  task<Result<void>> read_revoked_grants();
  // The time that is read: the job's, or the bucket's last point if that is earlier.
  WallMicros at() const { return reader_->at(); }
  const repository::SavedBucket& saved() const { return reader_->bucket(); }
  // nullopt at the end.
  task<Result<std::optional<repository::Entry>>> next();
  // The damage to the catalogue that was met since the last call.
  Yield take_damage();
  bool has_met_damage() const { return has_met_damage_; }

  // --- Thread-safe ---
  bool is_destroyed(const repository::Entry& entry) const;
  // False if the entry has nothing to load, and `yield` says why.
  bool admits(const repository::Entry& entry, Yield& yield) const;
  static loader::Item item_of(const repository::Entry& entry);
  // Loads `item` with the entry's content, and counts it or names it as failed in `yield`. An error means that the pass cannot
  // go on. `read` gets the SHA-256 of the content. `target` and `yield` outlive the task.
  task<Result<bool>> load(const metadata::Bucket& target, repository::Entry entry, loader::Item item, Yield& yield,
                          std::string* read = nullptr) const;
  // The whole content of a small entry. corrupt: it is damaged; after any other error the pass cannot go on.
  task<Result<std::string>> read(repository::Entry entry) const;
  void fail(const repository::Entry& entry, std::string reason, Yield& yield) const;

 private:
  class Stream;
  std::string saved_key(std::string key) const;
  task<Result<void>> check_target() const;
  task<Result<void>> check_bucket(const metadata::Bucket& target) const;

  const Services& services_;
  Tracker& tracker_;
  const Source& source_;
  const SourceBucket& bucket_;
  std::unique_ptr<repository::Reader> reader_;
  std::string prefix_, saved_prefix_;
  repository::Batch batch_;
  std::size_t place_ = 0;
  Yield damage_;
  std::map<std::pair<std::string, std::uint64_t>, std::string> reduced_acls_;  // by key and sequence
  bool has_met_damage_ = false;
  bool is_exact_ = false;  // it ends after the key that is its prefix
};

}  // namespace gabion::backup::restore
