#include "metadata/state/state_machine.h"

#include "metadata/state/apply.h"
#include "metadata/state/block_index.h"
#include "metadata/state/counts.h"
#include "metadata/state/journal_bounds.h"
#include "metadata/state/lock_fences.h"
#include "metadata/state/merge.h"
#include "metadata/state/sharing.h"
#include "metadata/state/tiering.h"
#include "metadata/state/tree.h"
#include "metadata/state/version_log.h"
#include "metadata/state/wire.h"

namespace gabion::metadata {
namespace {

Result<CommandResult> skip_lost_numbers(Transaction& tx) {
  TRY_OK(apply::remove_all_followers(tx));
  TRY_OK(apply::link_all_contents(tx, kEveryGroup));  // the lost commands may have lent anything
  tx.set_skipped(tx.skipped() + kLostNumbersMax);
  tx.totals().sequence += kLostNumbersMax;
  return CommandResult();
}

Result<CommandResult> dispatch(Transaction& tx, const apply::Step& step, Command& command) {
  switch (command.op_case()) {
    case Command::kCreateBucket: return apply::create_bucket(tx, step, *command.mutable_create_bucket());
    case Command::kDeleteBucket: return apply::delete_bucket(tx, step, *command.mutable_delete_bucket());
    case Command::kPutObject: return apply::put_object(tx, step, *command.mutable_put_object());
    case Command::kRenameObject: return apply::rename_object(tx, step, *command.mutable_rename_object());
    case Command::kFenceLock: return apply::fence_lock(tx, command.fence_lock());
    case Command::kMoveNode: return apply::move_node(tx, step, command.move_node());
    case Command::kDeleteObject: return apply::delete_object(tx, step, *command.mutable_delete_object());
    case Command::kDeleteObjects: return apply::delete_objects(tx, step, *command.mutable_delete_objects());
    case Command::kCreateUpload: return apply::create_upload(tx, step, *command.mutable_create_upload());
    case Command::kPutPart: return apply::put_part(tx, step, *command.mutable_put_part());
    case Command::kCompleteUpload: return apply::complete_upload(tx, step, *command.mutable_complete_upload());
    case Command::kAbortUpload: return apply::abort_upload(tx, step, *command.mutable_abort_upload());
    case Command::kAddRepairs: return apply::add_repairs(tx, step, *command.mutable_add_repairs());
    case Command::kFinishRepair: return apply::finish_repair(tx, step, *command.mutable_finish_repair());
    case Command::kConfirmDoomed: return apply::confirm_doomed(tx, step, *command.mutable_confirm_doomed());
    case Command::kFinishDoomed: return apply::finish_doomed(tx, step, *command.mutable_finish_doomed());
    case Command::kReplaceBlocks: return apply::replace_blocks(tx, step, *command.mutable_replace_blocks());
    case Command::kTrimJournal: return apply::trim_journal(tx, step, *command.mutable_trim_journal());
    case Command::kSetClusterState: return apply::set_cluster_state(tx, step, *command.mutable_set_cluster_state());
    case Command::kSetDocument: return apply::set_document(tx, step, *command.mutable_set_document());
    case Command::kChangeRecords: return apply::change_records(tx, step, *command.mutable_change_records());
    case Command::kCloseBucket: return apply::close_bucket(tx, step, *command.mutable_close_bucket());
    case Command::kRaiseBucket: return apply::raise_bucket(tx, step, *command.mutable_raise_bucket());
    case Command::kOpenBucket: return apply::open_bucket(tx, step, *command.mutable_open_bucket());
    case Command::kSplitRange: return apply::split_range(tx, step, *command.mutable_split_range());
    case Command::kTrimRange: return apply::trim_range(tx, step, *command.mutable_trim_range());
    case Command::kMergeRange: return apply::merge_range(tx, step, command.merge_range());
    case Command::kSetRings: return apply::set_rings(tx, step, *command.mutable_set_rings());
    case Command::kLendManifest: return apply::lend_manifest(tx, step, *command.mutable_lend_manifest());
    case Command::kEndLoan: return apply::end_loan(tx, step, *command.mutable_end_loan());
    case Command::kRefuseCopies: return apply::refuse_copies(tx, step, *command.mutable_refuse_copies());
    case Command::kForgetBuckets: return apply::forget_buckets(tx, step, *command.mutable_forget_buckets());
    case Command::kSetVersioning: return apply::set_versioning(tx, step, *command.mutable_set_versioning());
    case Command::kChangeVersion: return apply::change_version(tx, step, *command.mutable_change_version());
    case Command::kTransitionVersion: return apply::transition_version(tx, step, *command.mutable_transition_version());
    case Command::kRewrapKeys: return apply::rewrap_keys(tx, step, *command.mutable_rewrap_keys());
    case Command::kFenceKeys: return apply::fence_keys(tx, step, *command.mutable_fence_keys());
    case Command::kKeepBlock: return apply::keep_block(tx, step, *command.mutable_keep_block());
    case Command::kEndWrite: return apply::end_write(tx, step, *command.mutable_end_write());
    case Command::kDropSlices: return apply::drop_slices(tx, step, *command.mutable_drop_slices());
    case Command::kRaiseLevel: return apply::raise_level(tx, command.raise_level());
    case Command::kCountCurrent: return apply::count_current(tx, command.count_current());
    case Command::kIndexBlocks: return apply::index_blocks(tx, command.index_blocks());
    case Command::kFollowBucket: return apply::follow_bucket(tx, step, command.follow_bucket());
    case Command::kSkipLostNumbers: return skip_lost_numbers(tx);
    case Command::kReserveBlocks: return apply::reserve_blocks(tx, step, command.reserve_blocks().move());
    case Command::kSettleMove: return apply::settle_move(tx, command.settle_move());
    case Command::kNoteEtags: return apply::note_etags(tx, command.note_etags());
    case Command::OP_NOT_SET: break;
  }
  return Error(Errc::internal, "a command without an operation was dispatched");
}

Result<void> check_known(std::uint64_t index, const Command& command) {
  if (command.raise_level().level() > kNewestLevel) return level_too_new(command.raise_level().level());
  if (command.op_case() != Command::OP_NOT_SET) return {};
  return Error(Errc::invalid, fmt::format("command {} of the metadata log was written by a newer version of Gabion: install "
                                          "that version on this node", index));
}

Result<CommandResult> decide(Transaction& tx, const apply::Step& step, Command& command) {
  if (apply::belongs_elsewhere(*tx.range(), command)) return apply::refuse(MOVED);
  if (level_needed(command) > tx.totals().level) return apply::refuse(STALE, "level");
  TRY(const bool fenced, apply::brings_fenced_key(tx, command));
  if (fenced) return apply::refuse(STALE, "key");
  TRY(const bool is_tiered, apply::shares_tier_blocks(tx, command));
  if (is_tiered || apply::is_unlinked_copy(tx, command)) return apply::refuse(SOURCE_GONE);
  if (command.has_within()) {
    TRY(const bool is_there, apply::Tree::is_at(tx, command.within()));
    if (!is_there) return apply::refuse(NODE_MISMATCH, "share");
  }
  if (command.has_locks_seen()) {
    TRY(auto refusal, apply::check_lock_fences(tx, command));
    if (refusal) return *std::move(refusal);
  }
  if (command.token().empty()) return dispatch(tx, step, command);
  TRY(const auto earlier, apply::find_remembered(tx, command.token()));
  if (earlier) return apply::refuse(REPEATED);
  TRY(CommandResult result, dispatch(tx, step, command));
  if (result.outcome() == APPLIED) TRY_OK(apply::remember(tx, command.token(), result.SerializeAsString()));
  return result;
}

// Whether an encoded command may be one that splits a range: asked for each that is applied.
bool may_split(std::string_view command) {
  WireReader fields(command);
  for (Field field; fields.next(field);) {
    if (field.number == Command::kSplitRangeFieldNumber) return true;
  }
  return !fields.ok();
}

}  // namespace

Result<std::unique_ptr<StateMachine>> StateMachine::load(KvStore& store) {
  std::unique_ptr<StateMachine> machine(new StateMachine(store));
  TRY_OK(machine->tx_.load());
  return machine;
}

Result<void> StateMachine::belong_to(const ClusterId& cluster) {
  ClusterId& owner = tx_.totals().cluster;
  if (owner.is_zero() && tx_.totals().index == 0) owner = cluster;
  if (!(owner == cluster)) return Error(Errc::invalid, "the metadata state on this drive belongs to another cluster");
  return {};
}

Result<std::string> StateMachine::apply(std::uint64_t index, std::string_view command) {
  GABION_CHECK(index == applied() + 1, "commands are applied in order");
  if (!command_.ParseFromArray(command.data(), static_cast<int>(command.size()))) {
    return Error(Errc::corrupt, fmt::format("command {} of the metadata log cannot be decoded", index));
  }
  if (auto known = check_known(index, command_); !known) {
    met_newer_command_ = true;
    return known.error();
  }
  apply::Step step;
  step.index = index + tx_.skipped();
  step.time_us = step.lock_time_us = command_.time_us();
  step.made = manifest_id(range()->group, step.index);
  step.origin = &command_.origin();
  tx_.begin();
  if (command_.believed_us() != 0 && tx_.totals().level >= kLevelRights) {
    step.lock_time_us = std::min(step.time_us, command_.believed_us());
  }
  TRY(auto result, apply::find_remembered(tx_, command_.id()));
  if (!result) {
    TRY(const CommandResult decided, decide(tx_, step, command_));
    TRY_OK(apply::log_versions(tx_, step));
    result = decided.SerializeAsString();
    // Who is sent on to another group says the same there, and perhaps here again. A merge keeps its own record.
    if (decided.outcome() != MOVED && !command_.has_merge_range()) TRY_OK(apply::remember(tx_, command_.id(), *result));
  }
  tx_.totals().index = index;
  return *std::move(result);
}

Result<std::optional<SplitRange>> StateMachine::split_due(std::string_view encoded) {
  Command command;
  const bool split = may_split(encoded) && command.ParseFromArray(encoded.data(), static_cast<int>(encoded.size())) &&
                     command.has_split_range();
  if (!split) return std::optional<SplitRange>();  // what cannot be decoded is found out when it is applied
  TRY(const auto remembered, apply::find_remembered(tx_, command.id()));
  if (remembered) return std::optional<SplitRange>();
  bool due = false;
  TRY_OK(apply::decide_split(tx_, command.split_range(), due));
  return due ? std::optional(std::move(*command.mutable_split_range())) : std::nullopt;
}

Result<void> become_child(KvStore& store, const SplitRange& split, std::uint64_t entry) {
  Transaction tx(store);
  TRY_OK(tx.load());
  if (tx.range()->group == split.child()) return {};
  bool due = false;
  TRY_OK(apply::decide_split(tx, split, due));
  if (!due) return Error(Errc::invalid, "the state is not that of the parent before the split");
  TRY_OK(apply::leave_past_to_parent(tx, split.at()));
  apply::leave_count_to_parent(tx, split.at());
  TRY_OK(apply::link_all_contents(tx, tx.range()->group));
  OwnRange own;
  own.set_group(split.child());
  own.set_from(split.at());
  own.set_to(tx.range()->to);
  tx.set_range(own);
  apply::begin_trimming(tx);
  TRY_OK(apply::begin_trimming_traces(tx));
  tx.totals().buckets = 0;
  tx.totals().entry = entry;
  tx.totals().entry_end = tx.totals().index;
  return tx.finish();
}

Result<void> StateMachine::commit() { return tx_.finish(); }

}  // namespace gabion::metadata
