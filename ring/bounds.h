// Turns goals into the bounds of a tree: how many places of a row each domain holds at least and at most. Pure; internal to
// ring/.
#pragma once

#include "ring/goals.h"
#include "ring/tree.h"

namespace gabion::ring {

// With each goal for this width that the drives allow together with those before it.
Tree tree_for(std::span<const Drive> drives, unsigned width, const Goals& goals);
// A ring does not store its goals. In their place, this takes those bounds that its widest table keeps and that explain the
// drives' shares.
Tree tree_of(const Ring& ring);
// What every row survives that keeps the tree's bounds.
Tolerance guaranteed(const Tree& tree, Spread spread);

}  // namespace gabion::ring
