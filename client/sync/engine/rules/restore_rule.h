// What becomes of an item when the disk was restored from a backup. The merge base is rewritten so that the planner sends lost
// changes again, and sets aside those that were left out. docs/design/restore.md has the table.
#pragma once

#include <optional>

#include "client/sync/engine/tree/op.h"
#include "client/sync/engine/tree/tree.h"
#include "client/sync/feed.h"

namespace gabion::sync {

// `item.remote` is the restored state, and `known` what the server had before. The item has a merge base.
void rebase_on_restore(Item& item, const Remote& known, RestorePoint::Later later, WallMicros now);
// For a node whose deletion was lost. That is repeated only for a file whose path other lost work has taken, which would
// otherwise become a conflict copy.
void delete_again_if_replaced(Tree& tree, const std::string& id);
// For an item whose merge base was dropped, as the restored disk does not show it.
void expect_lost_node(Item& item, const Synced& base, WallMicros now);
bool is_lost_node(const Item& item);

// A lost change is sent again only while the server has taken no other in its place, even if that one is undone later. These are
// called before the item gets the new revision `remote`; the first only if no intent has made it.
// Of two lost versions, the later follows the earlier without a conflict.
void review_lost_content(Item& item, const Sent& sent, const Remote& remote);
void review_lost_move(Item& item, const Sent& sent, const Remote& remote);
// The local file is a lost version that another has overtaken. Both sides then count as edited.
void mark_overtaken(Item& item);
bool is_overtaken(const Item& item);
// For a merge base that is kept, whose content id the restored disk may have used again.
void forget_reused_content(Item& item);

// For an item whose lost changes were undone before they were sent again. `digest` is that of its lost version, if it has one.
void leave_out_lost_change(Tree& tree, Item item, const std::string& digest);
// For a node that was put back in place. The local file follows as usual, and counts as left out where that would keep it.
void note_changed_by_restore(Tree& tree, const std::string& id);
// For a version that the restored disk lacks, and that other computers may have too.
void remember_lost(Store& store, const Synced& version);
// No undone version becomes a new file, and all computers share one conflict copy of a lost version.
Op adjust_after_restore(const Tree& tree, Op op, Flow flow);

// For any item that a restore has changed. Nobody has chosen to upload what the earlier version of an ignore file lets through.
void note_restored_rules(Tree& tree, const Item& item);
bool has_restored_rules(const Tree& tree, const Item& file);

// Absent if the usual rules apply.
std::optional<Op> plan_left_out(const Tree& tree, const ItemPtr& item, Flow flow);
// Turns a left-out file into a change of the user. The caller saves it.
void release_left_out(Tree& tree, Item& file);

}  // namespace gabion::sync
