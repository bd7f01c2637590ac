#include "maintenance/backup/restore/copy.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "gateway/iam/directory.h"
#include "maintenance/backup/restore/pass.h"
#include "maintenance/backup/restore/shared_contents.h"
#include "maintenance/backup/restore/tiered.h"
#include "maintenance/backup/restore/window.h"

namespace gabion::backup::restore {
namespace {

constexpr std::size_t kVersionsInPiece = 16;

// A folder that is made from its entry gets a new row, and shows its time only this way.
metadata::DiskEntry folder_entry(const metadata::Version& row) {
  metadata::DiskEntry entry = row.entry();
  if (!entry.has_mtime_ns()) entry.set_mtime_ns(static_cast<std::int64_t>(row.modified_us()) * 1000);
  return entry;
}

class Copy {
 public:
  Copy(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket, metadata::Bucket target)
      : services_(services),
        tracker_(tracker),
        source_(source),
        bucket_(bucket),
        is_disk_(metadata::is_disk(target.id())),
        is_split_(has_tiered(tracker.job(), bucket)),
        target_(std::make_shared<const metadata::Bucket>(std::move(target))),
        pass_(services, tracker, source, bucket),
        window_(services, tracker),
        staging_(services, tracker, source, window_) {}

  task<Result<void>> run() {
    auto fed = co_await feed();
    co_return co_await window_.close(std::move(fed));
  }

 private:
  struct Step {
    repository::Entry entry;
    loader::Item item;
  };
  struct Folder {
    std::string path;
    metadata::DiskEntry entry;
    Window::Ticket ticket = 0;
  };

  task<Result<void>> feed();
  task<Result<void>> recall_contents(std::string up_to);
  task<Result<bool>> enter_folders(std::string path);
  task<Result<void>> widen_target(const metadata::Version& version);
  task<Result<void>> add_piece(std::vector<repository::Entry> entries, std::string ends, std::uint64_t tier = 0);
  task<Result<void>> add_key(std::vector<repository::Entry> entries);
  task<Result<void>> add_disk_key(std::vector<repository::Entry> entries);
  task<Result<Yield>> load(std::shared_ptr<const metadata::Bucket> target, std::vector<Step> steps) const;

  const Services& services_;
  Tracker& tracker_;
  const Source& source_;
  const SourceBucket& bucket_;
  const bool is_disk_;
  const bool is_split_;  // between PHASE_VERSIONS and PHASE_TIERED
  std::shared_ptr<const metadata::Bucket> target_;
  Pass pass_;
  Window window_;
  Staging staging_;
  Window::Ticket last_ = 0;
  SharedContents contents_;
  std::vector<Folder> folders_;  // of the key at hand, outermost first
};

task<Result<void>> Copy::feed() {
  const std::string after = tracker_.progress().after();
  if (!after.empty()) CO_CHECK(co_await recall_contents(after));
  CO_CHECK(co_await pass_.open(tracker_.job().prefix(), after, !is_split_));
  CO_CHECK(co_await pass_.read_revoked_grants());
  std::vector<repository::Entry> entries;
  for (;;) {
    CO_TRY(auto entry, co_await pass_.next());
    Yield damage = pass_.take_damage();
    if (tracker_.progress().phase() != PHASE_TIERED) window_.carry(std::move(damage));  // the first pass has reported it
    if (!entry) co_return Result<void>();
    std::string ends = entry->latest ? entry->key : std::string();
    // The history of a file waits here for its current version.
    if (entries.size() >= kVersionsInPiece) entry->prefetched.reset();
    entries.push_back(*std::move(entry));
    if (is_disk_ && !ends.empty()) {
      CO_CHECK(co_await add_disk_key(std::exchange(entries, {})));
    } else if (is_split_ && !ends.empty()) {
      CO_CHECK(co_await add_key(std::exchange(entries, {})));
    } else if (!is_disk_ && !is_split_ && (!ends.empty() || entries.size() == kVersionsInPiece)) {
      CO_CHECK(co_await add_piece(std::exchange(entries, {}), std::move(ends)));
    }
  }
}

task<Result<void>> Copy::recall_contents(std::string up_to) {
  Pass earlier(services_, tracker_, source_, bucket_);
  CO_CHECK(co_await earlier.open(tracker_.job().prefix(), "", false));
  for (;;) {
    CO_TRY(const auto entry, co_await earlier.next());
    if (!entry || entry->key > up_to) co_return Result<void>();
    contents_.find_or_add(entry->key, entry->row, 0);
  }
}

// Leaves the folders that `path` is not in, and looks up those that the pass has not met as it began behind them. False: the
// repository lacks one.
task<Result<bool>> Copy::enter_folders(std::string path) {
  while (!folders_.empty() && !path.starts_with(folders_.back().path)) folders_.pop_back();
  for (;;) {
    const std::size_t slash = path.find('/', folders_.empty() ? 0 : folders_.back().path.size());
    if (slash == std::string::npos || slash + 1 == path.size()) co_return true;
    Folder folder;
    folder.path = path.substr(0, slash + 1);
    Pass lookup(services_, tracker_, source_, bucket_);
    CO_CHECK(co_await lookup.open(folder.path, "", false));
    CO_TRY(const auto found, co_await lookup.next());
    if (!found || found->key != folder.path) co_return false;
    folder.entry = folder_entry(found->row.version());
    folders_.push_back(std::move(folder));
  }
}

// The current version comes first, so that history is never live, and after its folder.
task<Result<void>> Copy::add_disk_key(std::vector<repository::Entry> entries) {
  const std::string path = entries.back().key;
  CO_TRY(const bool has_folders, co_await enter_folders(path));
  if (!has_folders) {
    for (repository::Entry& entry : entries) entry.row.set_missing("its folder is missing in the repository");
  }
  Folder folder;
  folder.path = path;
  folder.entry = folder_entry(entries.back().row.version());
  if (!is_hidden_folder(entries.back())) {
    for (const Folder& above : folders_) CO_CHECK(co_await window_.wait_for(above.ticket));
    CO_CHECK(co_await add_key(std::move(entries)));
    folder.ticket = last_;
  }
  if (has_folders && path.ends_with('/')) folders_.push_back(std::move(folder));
  co_return Result<void>();
}

// All versions of one key, the current one first.
task<Result<void>> Copy::add_key(std::vector<repository::Entry> entries) {
  const std::string key = entries.back().key;
  const Phase phase = tracker_.progress().phase();
  std::ranges::reverse(entries);
  if (is_split_) keep_for_phase(phase, entries);
  if (phase != PHASE_TIERED) co_return co_await add_piece(std::move(entries), key);
  // One at a time, as the history of a single key may be larger than the drives.
  for (std::size_t i = 0; i < entries.size(); ++i) {
    if (i != 0) CO_CHECK(co_await window_.wait_for(last_));
    CO_TRY(const std::uint64_t tier, co_await staging_.admit(entries[i].row.version()));
    CO_CHECK(co_await add_piece(std::vector(1, entries[i]), i + 1 == entries.size() ? key : "", tier));
  }
  co_return Result<void>();
}

// The configuration may be a minute older than the versions.
task<Result<void>> Copy::widen_target(const metadata::Version& version) {
  const bool lacks_lock = version.has_lock() && version.lock().ByteSizeLong() != 0 && !target_->object_lock();
  const bool lacks_versions = !version.version_id().empty() && target_->versioning() == metadata::VERSIONING_NEVER;
  if (!lacks_lock && !lacks_versions) co_return Result<void>();
  metadata::Command command;
  metadata::SetVersioning& set = *command.mutable_set_versioning();
  set.set_bucket(target_->id());
  set.set_versioning(metadata::VERSIONING_ENABLED);
  set.set_object_lock(lacks_lock || target_->object_lock());
  set.set_mfa_delete(target_->mfa_delete());
  CO_CHECK(co_await services_.metadata.commit(services_.soon(), std::move(command)));
  CO_TRY(metadata::Bucket widened, co_await services_.metadata.bucket(services_.soon(), target_->name()));
  if (widened.id() != target_->id()) co_return bucket_gone(target_->name());
  target_ = std::make_shared<const metadata::Bucket>(std::move(widened));
  co_return Result<void>();
}

task<Result<void>> Copy::add_piece(std::vector<repository::Entry> entries, std::string ends, std::uint64_t tier) {
  std::vector<Step> steps;
  std::uint64_t largest = 0;
  Yield skipped;
  for (repository::Entry& entry : entries) {
    const metadata::Version& version = entry.row.version();
    skipped.count_passed(version);
    if (!pass_.admits(entry, skipped)) continue;
    CO_CHECK(co_await widen_target(version));
    loader::Item item = Pass::item_of(entry);
    item.identity = loader::Identity::original;
    item.tier = tier;
    for (const Folder& folder : folders_) item.folders.push_back(folder.entry);
    // An object that is brought back must not expire at once. In a cluster's restore its expiry is still its owner's wish.
    if (tracker_.job().kind() != KIND_CLUSTER && version.delete_at_us() <= services_.clock.wall())
      item.version.clear_delete_at_us();
    if (const auto holder = contents_.find_or_add(entry.key, entry.row, last_ + 1)) {
      if (holder->ticket <= last_) CO_CHECK(co_await window_.wait_for(holder->ticket));
      item.same_as = holder->version;
    }
    largest = std::max(largest, version.size());
    steps.push_back({std::move(entry), std::move(item)});
  }
  window_.carry(std::move(skipped));
  CO_TRY(last_, co_await window_.add(std::move(ends), largest, load(target_, std::move(steps))));
  co_return Result<void>();
}

task<Result<Yield>> Copy::load(std::shared_ptr<const metadata::Bucket> target, std::vector<Step> steps) const {
  Yield yield;
  bool has_current = true;
  for (Step& step : steps) {
    // An older version of a file would become the current one, and a repeated restore could not mend that.
    if (is_disk_ && !has_current) {
      pass_.fail(step.entry, "the file's current version was not restored", yield);
      continue;
    }
    const bool is_current = step.entry.latest;
    CO_TRY(const bool loaded, co_await pass_.load(*target, std::move(step.entry), std::move(step.item), yield));
    if (is_current) has_current = loaded;
  }
  co_return yield;
}

}  // namespace

task<Result<void>> copy_versions(const Services& services, Tracker& tracker, const Source& source, const SourceBucket& bucket,
                                 metadata::Bucket target) {
  const loader::Loader loader(services.metadata, services.data, services.directory, services.clock, services.rng);
  CO_CHECK(co_await loader.abort_leftovers(target.id()));
  Copy copy(services, tracker, source, bucket, std::move(target));
  co_return co_await copy.run();
}

}  // namespace gabion::backup::restore
