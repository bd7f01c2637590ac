// How the state of this node gets onto other drives and other nodes, and that of other nodes here.
#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "common/planted_bugs.h"
#include "metadata/raft/node.h"
#include "metadata/store/state_host.h"

namespace gabion::metadata {
namespace {

constexpr Duration kClosePoll = std::chrono::milliseconds(10);

}  // namespace

task<Result<std::uint64_t>> StateHost::persist() {
  const std::uint64_t restores = restores_;
  auto made = co_await make_checkpoint();
  const auto turn = co_await turn_.take();
  if (restores != restores_) made = {};
  const Result<void> duplicated = made.duplicated;
  co_await finish_checkpoint(std::move(made));
  if (!duplicated && duplicated.error().code != Errc::corrupt) co_return duplicated.error();
  if (!duplicated && machine_ != nullptr) CO_CHECK(co_await mend_last_copy(duplicated.error().message));
  if (machine_ == nullptr) co_return nothing_left();
  co_return covered_by_all();
}

task<StateHost::Checkpoint> StateHost::make_checkpoint() {
  Checkpoint checkpoint;
  std::shared_ptr<KvStore> store;
  {
    const std::lock_guard lock(mutex_);
    checkpoint.primary = primary_;
    checkpoint.index = applied_;
    if (view_) store = view_->store;
    // A copy that is to take over from a sick drive must not wait for it.
    const bool is_urgent = std::ranges::any_of(copies_, [](const StateCopyStatus& copy) { return copy.healthy && copy.resumed; });
    for (std::size_t i = 0; i < copies_.size(); ++i) {
      if (is_urgent && !copies_[i].resumed && is_watched(i) && watched(i).sickness() != Sickness::none) continue;
      if (copies_[i].healthy && i != primary_) checkpoint.drives.push_back(i);
    }
  }
  if (store == nullptr) co_return checkpoint;  // the state is being replaced
  checkpoint.begun = true;
  const bool may_copy = options_.splits == nullptr || options_.splits->may_copy(options_.group);
  if (!may_copy) checkpoint.drives.clear();
  // A copy holds what was applied up to the moment it is taken.
  const auto undivided = [this, divisions = divisions_.load()] { return divisions_.load() == divisions; };
  auto flush = [this, store, drive = checkpoint.primary, index = checkpoint.index]() -> Result<void> {
    TRY_OK(make_room(drive));
    if (!planted(Bug::truncate_log_early)) TRY_OK(store->flush());
    return storage_.advance(drive, index);
  };
  checkpoint.flushed = co_await run_for(checkpoint.primary, options_.background, std::move(flush));
  // A drive that begins to hang in the middle of this keeps the log from being cut until it responds.
  co_await offload(options_.background, [this, &checkpoint, &store, &undivided, may_copy] {
    if (checkpoint.flushed && !checkpoint.drives.empty()) {
      checkpoint.results = storage_.copy(checkpoint.primary, checkpoint.drives, checkpoint.index, undivided);
    }
    if (checkpoint.flushed && may_copy) checkpoint.duplicated = renew_duplicate(checkpoint.primary, checkpoint.index, undivided);
    store.reset();
  });
  co_return checkpoint;
}

task<void> StateHost::finish_checkpoint(Checkpoint checkpoint) {
  if (!checkpoint.begun) co_return;
  // A damaged source is treated as in note_damage().
  const auto damage = std::ranges::find_if(checkpoint.results, [](const Result<void>& result) {
    return !result && result.error().code == Errc::corrupt;
  });
  if (damage != checkpoint.results.end()) {
    if (has_standby()) checkpoint.flushed = *damage;
    else if (checkpoint.primary == primary_) set_damaged(primary_, damage->error().message);
  }
  for (std::size_t i = 0; i < checkpoint.results.size(); ++i) {
    const Result<void>& result = checkpoint.results[i];
    const bool can_continue = can_continue_on(checkpoint.drives[i]);
    const std::lock_guard lock(mutex_);
    StateCopyStatus& copy = copies_[checkpoint.drives[i]];
    if (result) copy.covered = std::max(copy.covered, checkpoint.index);
    if (result && copy.healthy && std::exchange(copy.damaged, false)) {
      LOG(info, "metadata", "a damaged copy of the state was replaced", field("group", options_.group),
          field("drive", checkpoint.drives[i]));
    }
    if (!copy.healthy || copy.primary) continue;
    // A full drive keeps its old copy and the log beyond it: there is no other whole copy to lose. So does one whose copy was
    // overtaken by a split.
    if (!result && (result.error().code == Errc::exhausted || result.error().code == Errc::conflict)) continue;
    if (!result && !copies_[checkpoint.primary].healthy) continue;  // the source failed, not this copy
    if (!result && !checkpoint.flushed && can_continue) continue;  // likewise
    copy.error = result ? std::string() : result.error().message;
    copy.stale = !result;
    copy.resumed = false;
  }
  if (checkpoint.flushed) {
    const std::lock_guard lock(mutex_);
    copies_[checkpoint.primary].covered = std::max(copies_[checkpoint.primary].covered, checkpoint.index);
  } else if (checkpoint.primary == primary_ && machine_ != nullptr && checkpoint.flushed.error().code != Errc::exhausted) {
    // It can still be read.
    if (!has_standby() && is_write_rejection(checkpoint.flushed.error().cause().error_number)) co_return;
    auto moved = co_await fail_now(checkpoint.primary, checkpoint.flushed.error().message);
    if (!moved) LOG(error, "metadata", "the metadata state is lost on all drives", field("error", moved.error().message));
  }
}

bool StateHost::has_standby() const {
  for (std::size_t i = 0; i < copies_.size(); ++i) {
    if (i != primary_ && can_continue_on(i)) return true;
  }
  return false;
}

void StateHost::set_damaged(std::size_t drive, const std::string& why) {
  const std::lock_guard lock(mutex_);
  if (std::exchange(copies_[drive].damaged, true)) return;
  LOG(error, "metadata", "a copy of the state is damaged", field("group", options_.group), field("drive", drive),
      field("error", why));
}

bool StateHost::is_damaged() const {
  const std::lock_guard lock(mutex_);
  return copies_[primary_].damaged;
}

task<Result<std::string>> StateHost::verify_next(std::size_t drive, std::string after) {
  const std::uint64_t restores = restores_;
  auto name = co_await run_for(drive, options_.background, [this, drive, after] { return verify_with_duplicate(drive, after); });
  if (name || name.error().code != Errc::corrupt) co_return name;
  const auto turn = co_await turn_.take();
  co_return restores == restores_ ? name : Error(Errc::would_block, "the copy was replaced meanwhile");
}

task<Result<void>> StateHost::note_damage(std::size_t drive, std::string why) {
  const auto turn = co_await turn_.take();
  if (machine_ == nullptr || !copies_[drive].healthy) co_return Result<void>();
  if (drive == primary_ && has_standby()) co_return co_await fail_now(drive, std::move(why));
  if (drive == primary_) co_return co_await mend_last_copy(std::move(why));
  set_damaged(drive, why);
  co_return Result<void>();
}

task<bool> StateHost::prepare_replacement() {
  const auto turn = co_await turn_.take();
  if (current() != nullptr && copies_[primary_].damaged) {
    const std::string why = "a file fails verification";
    const auto moved = co_await (has_standby() ? fail_now(primary_, why) : mend_last_copy(why));
    if (!moved) LOG(error, "metadata", "the metadata state is lost on all drives", field("error", moved.error().message));
  }
  if (current() == nullptr || copies_[primary_].has_failed()) co_return false;
  bool is_due = false;
  for (std::size_t i = 0; i < copies_.size(); ++i) {
    StateCopyStatus& copy = copies_[i];
    if (copy.healthy || !copy.damaged || copy.suspended || !log_->healthy(i)) continue;
    if (is_watched(i) && watched(i).sickness() != Sickness::none) continue;
    // Until it is replaced, it counts as failed, ranks last and does not keep the log.
    const std::lock_guard lock(mutex_);
    copy.healthy = is_due = true;
    copy.covered = std::min(copy.covered, raft::kBaseIndex);
  }
  co_return is_due;
}

// A copy that could not be renewed does not keep the log: it is tried again with the next checkpoint.
std::uint64_t StateHost::covered_by_all() const {
  std::uint64_t covered = UINT64_MAX - 1;
  for (const StateCopyStatus& copy : copies_) {
    if (copy.healthy && copy.error.empty()) covered = std::min(covered, copy.covered);
  }
  const std::lock_guard lock(mutex_);
  return std::min({covered, machine_->entry(), duplicate_ ? duplicate_->covered : covered});
}

task<Result<PinnedState>> StateHost::pin() {
  const auto turn = co_await turn_.take();
  if (machine_ == nullptr) co_return Error(Errc::unavailable, "this node has no metadata state");
  PinnedState pinned;
  pinned.index = machine_->entry();
  const std::size_t drive = pinned.drive = primary_;
  auto exported = co_await run_for(drive, options_.background, [this, drive] { return storage_.export_open(drive); });
  if (!exported && exported.error().code == Errc::corrupt) set_damaged(drive, exported.error().message);
  CO_TRY(pinned.state, std::move(exported));
  co_return pinned;
}

task<Result<void>> StateHost::install(NodeId from, std::uint64_t index, std::function<bool()> is_abandoned) {
  if (applied() >= index) co_return Result<void>();
  if (options_.fetch == nullptr) co_return Error(Errc::unavailable, "this node cannot fetch a snapshot from another node");
  std::size_t drive = 0;
  {
    const auto turn = co_await turn_.take();
    if (machine_ == nullptr) CO_CHECK(co_await open_best());
    drive = primary_;
  }
  // Beside what is here, which serves until the other one is whole.
  CO_TRY(const auto import, co_await run_for(drive, options_.background, [this, drive] { return storage_.import_to(drive); }));
  CO_TRY(const std::uint64_t holds,
         co_await options_.fetch->fetch(from, options_.group, index, *import, std::move(is_abandoned)));
  const auto turn = co_await turn_.take();
  co_return co_await replace(drive, *import, holds);
}

task<void> StateHost::close() {
  const auto turn = co_await turn_.take();
  const std::weak_ptr<KvStore> closing = close_state();
  // No drive resumes for this replica any more, and an open store would keep its files from being removed.
  for (auto& [drive, store] : std::exchange(hanging_, {})) asio::post(watched(drive).threads, [left = std::move(store)] {});
  const auto hangs = [this] { return is_watched(primary_) && watched(primary_).calls->given_up(); };
  while (!closing.expired() && !hangs()) co_await options_.clock->sleep(kClosePoll);
}

// With the turn. The store must be closed by all who read from it before it can be replaced.
task<Result<void>> StateHost::replace(std::size_t drive, StateImport& import, std::uint64_t index) {
  if (drive != primary_ || !copies_[drive].healthy) co_return Error(Errc::unavailable, "the drive failed meanwhile");
  const std::weak_ptr<KvStore> closing = close_state();
  while (!closing.expired()) co_await options_.clock->sleep(kClosePoll);
  auto committed = co_await offload(options_.background, [&import, index] { return import.commit(index); });
  if (committed) {
    const std::lock_guard lock(mutex_);
    copies_[drive].covered = index;
    copies_[drive].damaged = false;
    duplicate_.reset();
    is_duplicate_due_ = true;
  } else {
    LOG(error, "metadata", "cannot install the snapshot from another node",
        field("error", committed.error().message));
  }
  CO_CHECK(co_await move(0));
  if (applied() < index) co_return Error(Errc::unavailable, "cannot open the snapshot from the other node");
  co_return Result<void>();
}

}  // namespace gabion::metadata
