// A node with one metadata drive keeps a duplicate of each state on that drive, so that a bad sector costs nothing. Checkpoints
// renew it like a standby copy, and the log is kept from there on.
#include "common/log.h"
#include "metadata/store/state_host.h"

namespace gabion::metadata {
namespace {

constexpr std::string_view kOfDuplicate = "duplicate/";  // before the names of its tables
constexpr Duration kRestoreInterval = std::chrono::minutes(10);
constexpr Duration kReaderPoll = std::chrono::milliseconds(10);

}  // namespace

// Until a group is migrated, its release can still be started again, and might leave erased keys in a duplicate.
bool StateHost::wants_duplicate() const {
  return level_ >= kOldestServedLevel && storage_.duplicate() != nullptr && options_.has_one_drive();
}

bool StateHost::is_duplicate_due() const {
  const std::lock_guard lock(mutex_);
  return is_duplicate_due_ && view_ && !copies_[primary_].damaged && wants_duplicate();
}

bool StateHost::has_duplicate() const {
  const std::lock_guard lock(mutex_);
  return duplicate_.has_value();
}

void StateHost::set_duplicate(std::optional<Duplicate> duplicate, bool is_due) {
  const std::lock_guard lock(mutex_);
  duplicate_ = duplicate;
  is_duplicate_due_ = is_due;
}

task<void> StateHost::find_duplicate(std::size_t drive) {
  if (storage_.duplicate() == nullptr) co_return;
  const auto mark = co_await run_for(drive, options_.readers, [this, drive] { return storage_.duplicate()->mark(drive); });
  if (mark && *mark) set_duplicate(Duplicate{drive, (*mark)->index}, (*mark)->has_damaged_table);
}

// A duplicate that cannot be renewed is removed: it would keep the log, and the keys of erased objects. One of a damaged state
// stays. The error is that of the state, or of the removal.
Result<void> StateHost::renew_duplicate(std::size_t drive, std::uint64_t index, const StateStorage::Condition& undivided) {
  if (storage_.duplicate() == nullptr || is_damaged()) return {};
  bool is_due = true;
  if (wants_duplicate()) {
    auto renewed = storage_.renew_duplicate(drive, index, undivided);
    if (renewed) set_duplicate(Duplicate{drive, index}, false);
    if (renewed || renewed.error().code == Errc::conflict) return {};
    if (renewed.error().code == Errc::corrupt) return renewed;
    is_due = renewed.error().code != Errc::exhausted;
    if (is_due || has_duplicate()) {
      LOG(warn, "metadata", "cannot keep a duplicate of the state", field("group", options_.group),
          field("error", renewed.error().message));
    }
  }
  TRY_OK(storage_.duplicate()->clear(drive));
  set_duplicate(std::nullopt, is_due);
  return {};
}

Result<void> StateHost::make_room(std::size_t drive) {
  Room room = storage_.room(drive);
  if (room != Room::ample && has_duplicate() && !is_damaged() && storage_.duplicate()->clear(drive)) {
    set_duplicate(std::nullopt, false);
    room = storage_.room(drive);
  }
  if (room != Room::none) return {};
  return Error(Errc::exhausted, "the drive of the metadata state has no space for a flush");
}

bool StateHost::can_restore() const {
  const std::lock_guard lock(mutex_);
  if (!duplicate_ || options_.clock->now() < next_restore_) return false;
  return log_ == nullptr || log_->healthy(duplicate_->drive);
}

// With the turn, and no open state.
task<void> StateHost::restore() {
  const std::size_t drive = duplicate_->drive;
  while (!closed_.expired() && !hanging_.contains(drive)) co_await options_.clock->sleep(kReaderPoll);
  // It reads every table, which takes longer than a watched call may.
  const auto index = co_await offload(options_.background, [this, drive] {
    auto restored = storage_.restore_from_duplicate(drive);
    if (!restored && restored.error().code == Errc::corrupt && storage_.duplicate()->clear(drive)) {
      set_duplicate(std::nullopt, false);
    }
    return restored;
  });
  next_restore_ = options_.clock->now() + kRestoreInterval;
  if (!index) {
    LOG(error, "metadata", "cannot restore the state from its duplicate", field("group", options_.group),
        field("error", index.error().message));
    co_return;
  }
  LOG(warn, "metadata", "a damaged copy of the state was replaced by its duplicate; check the drive's SMART data",
      field("group", options_.group), field("drive", drive));
  ++restores_;
  const std::lock_guard lock(mutex_);
  copies_[drive] = {};
  copies_[drive].healthy = is_duplicate_due_ = true;
  copies_[drive].covered = *index;
}

task<Result<void>> StateHost::mend_last_copy(std::string why) {
  set_damaged(primary_, why);
  if (!can_restore()) co_return Result<void>();
  // The damaged state may not open again, so it is closed only for a duplicate that is still there.
  const std::size_t drive = duplicate_->drive;
  const auto mark = co_await run_for(drive, options_.readers, [this, drive] { return storage_.duplicate()->mark(drive); });
  if (mark ? !*mark : mark.error().code == Errc::corrupt) set_duplicate(std::nullopt, false);  // or it would keep the log
  if (!mark || !*mark) co_return Result<void>();
  close_state();
  co_return co_await move(reached_);
}

// The tables of the duplicate follow those of the copy.
Result<std::string> StateHost::verify_with_duplicate(std::size_t drive, const std::string& after) {
  const bool is_past_copy = after.starts_with(kOfDuplicate);
  if (!is_past_copy) {
    TRY(std::string name, storage_.verify_next(drive, after));
    if (!name.empty() || !has_duplicate()) return name;
  }
  auto name = storage_.duplicate()->verify_next(drive, is_past_copy ? after.substr(kOfDuplicate.size()) : std::string());
  if (name && !name->empty()) name->insert(0, kOfDuplicate);
  if (name || name.error().code == Errc::would_block) return name;
  LOG(warn, "metadata", "the duplicate of the state is damaged, and will be renewed", field("group", options_.group),
      field("error", name.error().message));
  const std::lock_guard lock(mutex_);
  is_duplicate_due_ = true;
  return std::string();
}

}  // namespace gabion::metadata
