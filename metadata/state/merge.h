// The steps of a merge of two ranges, as their groups apply them. Internal to the state machine.
// See docs/design/range-merges.md.
#pragma once

#include "metadata/state/apply.h"

namespace gabion::metadata::apply {

// The rows travel in one command, which has at most 4 MiB.
inline constexpr std::size_t kMergedBytesMax = 3 * MiB;

Result<CommandResult> merge_range(Transaction& tx, const Step& step, const MergeRange& command);

// The rows of the source without its range, or STALE with the reason why it cannot be merged now. Changes nothing.
Result<CommandResult> export_range(Transaction& tx, WallMicros idle_since);
// Stores them in the target, whose range the caller then extends. STALE changes nothing.
Result<CommandResult> absorb_range(Transaction& tx, const Step& step, const RangeRows& rows);

}  // namespace gabion::metadata::apply
