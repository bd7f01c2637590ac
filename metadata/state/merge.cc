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
  const bool was_frozen = tx.range()->frozen;
  if (command.id() == own.merge() && !was_frozen) return refuse(STALE, kMergeGivenUp);
  TRY(CommandResult result, export_range(tx, was_frozen ? UINT64_MAX : command.idle_since_us()));
  if (result.has_rows()) *result.mutable_rows()->mutable_range() = own;
  record_verdict(tx, own, command, was_frozen || result.has_rows() ? OwnRange::FROZEN : OwnRange::DECLINED);
  return result;
}

// The source, and the groups that it had absorbed, count as children from now on. A child whose start the group owns has thus
// been merged into it, which tells a merge from a split that a recovered replica has missed.
void extend_own_range(OwnRange& own, const OwnRange& source) {
  own.set_to(source.to());
  const auto add_child = [&own](GroupId group, const std::string& start) {
    if (std::ranges::count(own.children(), group, &RangeInfo::group) != 0) return;
    RangeInfo& child = *own.add_children();
    child.set_group(group);
    child.set_start(start);
  };
  add_child(source.group(), source.from());
  for (const RangeInfo& child : source.children()) {
    if (source.to().empty() || child.start() < source.to()) add_child(child.group(), child.start());
  }
}

Result<CommandResult> extend_target(Transaction& tx, const Step& step, OwnRange own, const MergeRange& command) {
  CommandResult result = refuse(STALE, kMergeGivenUp);
  if (command.id() == own.merge()) return own.verdict() == OwnRange::ABSORBED ? CommandResult() : result;
  if (command.has_rows()) {
    TRY(result, absorb_range(tx, step, command.rows()));
  }
  const bool absorbed = result.outcome() == APPLIED;
  if (absorbed) extend_own_range(own, command.rows().range());
  record_verdict(tx, std::move(own), command, absorbed ? OwnRange::ABSORBED : OwnRange::DECLINED);
  return result;
}

}  // namespace

Result<CommandResult> merge_range(Transaction& tx, const Step& step, const MergeRange& command) {
  OwnRange own;
  TRY_OK(tx.read(Table::other, keys::own_range(), own));
  if (command.step() == MergeRange::CHECK) {
    TRY(CommandResult result, export_range(tx, command.idle_since_us()));
    result.clear_rows();
    *result.mutable_rows()->mutable_range() = std::move(own);
    return result;
  }
  if (command.id() < own.merge()) return refuse(REPEATED);
  switch (command.step()) {
    case MergeRange::FREEZE: return freeze_source(tx, own, command);
    case MergeRange::ABSORB: return extend_target(tx, step, std::move(own), command);
    case MergeRange::THAW: record_verdict(tx, std::move(own), command, OwnRange::DECLINED); return CommandResult();
    default: return refuse(STALE, "the step is unknown");
  }
}

}  // namespace gabion::metadata::apply
