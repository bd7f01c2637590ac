// Deletions: of a key, which leaves a delete marker where the bucket keeps versions, and of one version for good.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/DeletingObjectVersions.html
#include "metadata/erased_deletion.h"
#include "metadata/state/apply.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {
namespace {

constexpr std::uint64_t kMicrosPerSecond = 1'000'000;

// The conditions that only DELETE has.
bool own_conditions_hold(const DeleteObject& command, const Version& target) {
  if (command.has_if_size() && command.if_size() != target.size()) return false;
  return !command.has_if_modified_us() || command.if_modified_us() / kMicrosPerSecond == target.modified_us() / kMicrosPerSecond;
}

// The refusal, or nullopt when the conditions hold for what is to go; nullptr: it is not there, and needs no deleting.
std::optional<CommandResult> check_deletion(const DeleteObject& command, const Version* target) {
  const Preconditions& conditions = command.conditions();
  if (conditions.has_if_sequence() && conditions.if_sequence() != (target ? target->sequence() : 0)) return refuse(STALE);
  if (command.has_if_delete_at_us() && (!target || target->delete_at_us() != command.if_delete_at_us())) return refuse(STALE);
  if (!target) return std::nullopt;
  if (auto refusal = check_write(conditions, target)) return refusal;
  return own_conditions_hold(command, *target) ? std::nullopt : std::optional(refuse(PRECONDITION_FAILED, "If-Match"));
}

bool is_conditional(const DeleteObject& command) {
  return command.has_conditions() || command.has_if_size() || command.has_if_modified_us();
}

CommandResult with_version(Version& version) {
  CommandResult result;
  result.mutable_version()->Swap(&version);
  return result;
}

// Finds what becomes current when the current version of a key goes. Made before the command changes anything: it looks at the
// versions that there were then, and passes by those that the command has removed since.
class Succession {
 public:
  static Result<Succession> of(Transaction& tx) {
    TRY_OK(tx.prepare_scans());
    return Succession();
  }

  Result<std::optional<Version>> next(Transaction& tx, BucketId bucket, const std::string& key) {
    std::string end = keys::row_after_object(bucket, key);
    // Where the search before was for the same key, it goes on: what was passed by is gone.
    if (end != end_) {
      // The bound keeps the scan out of the tombstones of the keys that follow.
      TRY(rows_, tx.scan_unchanged(Table::objects, keys::version_row(bucket, key, UINT64_MAX), end));
      end_ = std::move(end);
    }
    for (; rows_->valid(); rows_->next()) {
      Version version;
      TRY(const bool there, tx.read(Table::objects, rows_->key(), version));
      if (there) return std::optional(std::move(version));
    }
    TRY_OK(rows_->status());
    return std::optional<Version>();
  }

 private:
  Succession() = default;
  std::string end_;  // of rows_
  std::unique_ptr<KvIterator> rows_;
};

// Removing a delete marker brings a file back, which needs its name.
Result<Refusal> remove_from_disk(Transaction& tx, const Step& step, const DeleteObject& command, StoredVersion found,
                                 const std::optional<Version>& next) {
  Tree tree(tx, step, command.bucket());
  const bool revives = next && !next->delete_marker() && found.version.delete_marker();
  if (command.undeletes() && !revives) return Refusal(refuse(STALE));
  if (command.purges()) {
    TRY(const auto top, current_version(tx, command.bucket(), found.walk.key));
    if (revives || !top || !top->delete_marker()) return Refusal(refuse(STALE));
    // The marker of a folder stays while anything is stored below it.
    if (found.version.entry().stored() != 0 && tx.totals().level >= kLevelSeenDeletions) {
      found.version.mutable_entry()->set_deletion(erased_deletion(found.version.entry().deletion()));
    }
  }
  if (revives) {
    TRY(auto refusal, tree.check_names(found.walk, command.key()));
    if (refusal) return refusal;
  }
  if (!command.purges() && step.origin->cause() != CAUSE_EXPIRATION) tree.release_kept_folders();
  TRY_OK(tree.delete_version(found.walk, command.key(), found, next));
  return Refusal();
}

// A disk gets no marker for what is not there.
Result<CommandResult> move_to_trash(Transaction& tx, const Step& step, const DeleteObject& command, const Predecessors& before) {
  if (auto refusal = Tree::check_nodes(before.walk, before.current, command.conditions())) return *std::move(refusal);
  const Version* const live = before.current && tree::is_live(*before.current) ? &*before.current : nullptr;
  if (auto refusal = check_deletion(command, live)) return *std::move(refusal);
  if (live != nullptr && command.if_empty() && live->entry().live() != 0) return refuse(FOLDER_NOT_EMPTY);
  // An implied folder without children is a kept one, which S3 does not see.
  if (before.visible() == nullptr && (live == nullptr || !command.if_empty())) return CommandResult();
  Tree tree(tx, step, command.bucket(), command.keeps_folder());
  TRY(Version marker, tree.add_marker(before, command.key(), command.deletion()));
  TRY_OK(note_deletion(tx, command.bucket(), command.key()));
  return with_version(marker);
}

Result<CommandResult> remove_for_good(Transaction& tx, const Step& step, const DeleteObject& command, Succession& succession) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  TRY(auto found, find_version(tx, command.bucket(), command.key(), command.version_id()));
  if (auto refusal = check_deletion(command, found ? &found->version : nullptr)) return *std::move(refusal);
  if (!found) return CommandResult();
  if (command.if_noncurrent() && found->current) return refuse(STALE);
  const auto why = held_by(found->version.lock(), step.lock_time_us, command.bypass_governance());
  if (!why.empty()) return refuse(LOCKED, why);
  std::optional<Version> next;
  if (found->current) {
    TRY(next, succession.next(tx, command.bucket(), is_disk(command.bucket()) ? found->walk.key : command.key()));
  }
  if (is_disk(command.bucket())) {
    TRY(auto refusal, remove_from_disk(tx, step, command, *found, next));
    if (refusal) return *std::move(refusal);
  } else {
    TRY_OK(delete_version(tx, step, command.bucket(), command.key(), *found, next));
  }
  if (found->current && (!next || next->delete_marker())) TRY_OK(note_deletion(tx, command.bucket(), command.key()));
  if (command.undeletes() && is_disk(command.bucket())) {
    TRY(auto revived, current_version(tx, command.bucket(), found->walk.key));
    return with_version(*revived);
  }
  return with_version(found->version);
}

Result<CommandResult> put_marker(Transaction& tx, const Step& step, const DeleteObject& command, const Predecessors& before) {
  Version marker;
  marker.set_delete_marker(true);
  if (before.current) marker.set_owner(before.current->owner());
  TRY_OK(add_version(tx, step, command.bucket(), command.key(), marker, before));
  TRY_OK(note_deletion(tx, command.bucket(), command.key()));
  return with_version(marker);
}

Result<CommandResult> remove_key(Transaction& tx, const Step& step, const DeleteObject& command) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  TRY(Predecessors before, find_predecessors(tx, command.bucket(), command.key(), command.versioning()));
  if (is_disk(command.bucket())) return move_to_trash(tx, step, command, before);
  const Version* visible = before.visible();
  if (auto refusal = check_deletion(command, visible)) return *std::move(refusal);
  const bool keeps_versions = before.versioning != VERSIONING_NEVER;
  // A marker is put on a key that never was, too, but not by who means a version that he has seen.
  if (!visible && (!keeps_versions || is_conditional(command))) return CommandResult();
  const auto why = before.held(step.lock_time_us);
  if (!why.empty()) return refuse(LOCKED, why);
  if (keeps_versions) return put_marker(tx, step, command, before);
  StoredVersion removed{*std::move(before.current), true};
  TRY_OK(delete_version(tx, step, command.bucket(), command.key(), removed, std::nullopt));
  TRY_OK(note_deletion(tx, command.bucket(), command.key()));
  return with_version(removed.version);
}

}  // namespace

Result<CommandResult> delete_object(Transaction& tx, const Step& step, DeleteObject& command) {
  if (!command.has_version_id()) return remove_key(tx, step, command);
  TRY(Succession succession, Succession::of(tx));
  return remove_for_good(tx, step, command, succession);
}

// Versions go first, whatever the order of the request: they were there before it, so what the other deletions put on top of
// them is none of their successors.
Result<CommandResult> delete_objects(Transaction& tx, const Step& step, DeleteObjects& command) {
  CommandResult result;
  for (int i = 0; i < command.objects_size(); ++i) result.add_each();
  const auto& objects = command.objects();
  if (std::any_of(objects.begin(), objects.end(), [](const DeleteObject& object) { return object.has_version_id(); })) {
    TRY(Succession succession, Succession::of(tx));
    for (int i = 0; i < objects.size(); ++i) {
      if (!objects[i].has_version_id()) continue;
      TRY(*result.mutable_each(i), remove_for_good(tx, step, objects[i], succession));
    }
  }
  for (int i = 0; i < objects.size(); ++i) {
    if (objects[i].has_version_id()) continue;
    TRY(*result.mutable_each(i), remove_key(tx, step, objects[i]));
  }
  return result;
}

}  // namespace gabion::metadata::apply
