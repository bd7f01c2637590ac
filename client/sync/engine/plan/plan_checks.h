// The questions about the tree that both planners ask. They only read it.
#pragma once

#include "client/sync/engine/plan/planner.h"

namespace gabion::sync {

class PlanChecks {
 protected:
  using State = Location::State;
  using Type = Op::Type;

  explicit PlanChecks(const Tree& tree) : tree_(tree) {}

  // The server's copy of an ignored or excluded item is treated as absent.
  bool is_on_server(const Item& item) const { return tree_.locate(Side::remote, item).state == State::included; }
  bool is_on_both_sides(Key folder) const;
  // Files written through other protocols may have no digest. Unless their size differs, only a download can tell.
  static bool needs_comparing(const Remote& remote, const Local& local) {
    return remote.digest.empty() && remote.size == local.stamp.size;
  }
  // Why nothing can be put on the server at a local path; `rest` if it can.
  static Op check_local_path(const ItemPtr& item, const Location& here);
  // The same for a new item that is withheld, or whose folder is.
  Op check_hold(const ItemPtr& item) const;
  Hold hold_of_folder(const Item& item) const;
  // The disk has ignore rules that have not reached this computer, so what is new here may have to stay here.
  bool lacks_rules(const Item& item) const;

  const Tree& tree_;
};

}  // namespace gabion::sync
