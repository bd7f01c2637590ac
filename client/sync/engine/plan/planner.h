// The planner decides the next step for one item from its three states and those of its neighbors. It only reads the tree.
//
// Content and place are merged separately. A side that differs from the merge base has changed and is copied to the other. If
// both have changed, the server's place wins, and both contents are kept. deletion_rule.h says what a deletion covers.
// With Flow::download, the user's changes are set aside and undone. With Flow::upload, those of the server are only listed.
// docs/design/sync.md has the table and the reasons.
#pragma once

#include <string_view>

#include "client/sync/engine/tree/op.h"
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

Op plan(const Tree& tree, const ItemPtr& item, WallMicros now, Flow flow);

}  // namespace gabion::sync
