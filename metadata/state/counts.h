// How many current objects each bucket has, and their bytes: one row for each bucket, from kLevelSwift on.
//
// A group's row is one term of a sum over all groups that have keys of the bucket, modulo 2^64. When a split divides a bucket,
// the parent keeps its row and the child starts from zero, and trimming changes neither. The sum is therefore exact at every
// moment, without a scan.
//
// Objects from level 0 are counted in row order. A change counts only if its row is before Transaction::uncounted().
#pragma once

#include "metadata/state/apply.h"

namespace gabion::metadata::apply {

// The current version of a key is replaced. nullptr stands for none.
Result<void> count_change(Transaction& tx, BucketId bucket, std::string_view key, const Version* before, const Version* after);
// Reaching kLevelSwift starts the counting, and finishes it in a small group.
Result<CommandResult> raise_level(Transaction& tx, const RaiseLevel& command);
Result<CommandResult> count_current(Transaction& tx, const CountCurrent& command);
// The bucket is deleted.
void erase_count(Transaction& tx, BucketId bucket);
// This group was split off from another at a row key.
void leave_count_to_parent(Transaction& tx, std::string_view at);

}  // namespace gabion::metadata::apply
