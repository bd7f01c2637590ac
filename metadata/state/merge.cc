#include "metadata/state/merge.h"

namespace gabion::metadata::apply {
namespace {

constexpr std::string_view kMergeGivenUp = "the attempt was given up";

// A new range tells all followers that anything may have changed, so it is set only when it differs.
void record_verdict(Transaction& tx, OwnRange own, const MergeRange& command, OwnRange::Verdict verdict) {
  own.set_merge(command.id());
  own.set_verdict(verdict);
  if (verdict == OwnRange::DECLINED && !tx.range()->frozen) {
    tx.write(Table::other, keys::own_range(), own);
  } else {
    tx.set_range(own);
  }
}

Result<CommandResult> freeze_source(Transaction& tx, const OwnRange& own, const MergeRange& command) {
  if (command.id() == own.merge()) return tx.range()->frozen ? export_range(tx, UINT64_MAX) : refuse(STALE, kMergeGivenUp);
  TRY(CommandResult result, export_range(tx, command.idle_since_us()));
  record_verdict(tx, own, command, result.outcome() == APPLIED ? OwnRange::FROZEN : OwnRange::DECLINED);
  return result;
}

Result<CommandResult> extend_target(Transaction& tx, const Step& step, OwnRange own, const MergeRange& command) {
  CommandResult result = refuse(STALE, kMergeGivenUp);
  if (command.id() == own.merge()) return own.verdict() == OwnRange::ABSORBED ? CommandResult() : result;
  if (command.has_rows()) {
    TRY(result, absorb_range(tx, step, command.rows()));
  }
  const bool absorbed = result.outcome() == APPLIED;
  if (absorbed) own.set_to(command.rows().range().to());
  record_verdict(tx, std::move(own), command, absorbed ? OwnRange::ABSORBED : OwnRange::DECLINED);
  return result;
}

}  // namespace

Result<CommandResult> merge_range(Transaction& tx, const Step& step, const MergeRange& command) {
  if (command.step() == MergeRange::CHECK) {
    TRY(CommandResult result, export_range(tx, command.idle_since_us()));
    result.clear_rows();
    return result;
  }
  OwnRange own;
  TRY_OK(tx.read(Table::other, keys::own_range(), own));
  if (command.id() < own.merge()) return refuse(REPEATED);
  switch (command.step()) {
    case MergeRange::FREEZE: return freeze_source(tx, own, command);
    case MergeRange::ABSORB: return extend_target(tx, step, std::move(own), command);
    case MergeRange::THAW: record_verdict(tx, std::move(own), command, OwnRange::DECLINED); return CommandResult();
    default: return refuse(STALE, "the step is unknown");
  }
}

}  // namespace gabion::metadata::apply
