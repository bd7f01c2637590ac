// Handover turns a deletion in one synced folder and a new file in another into a move on the server. It works file by file:
//
// 1. The source finds the file among the target's arrivals, records Sent::Change::move_out, and offers its node.
// 2. The target records Sent::Change::move_in, and asks the server to move the node. If the server will not, it uploads the file.
// 3. The source deletes what is left of the node only when the target has stored the file.
//
// For the engine's thread.
#pragma once

#include <set>
#include "client/sync/engine/plan/siblings.h"
#include "client/sync/engine/tree/op.h"
#include "client/sync/engine/tree/tree.h"

namespace gabion::sync {

class Handover {
 public:
  // `member` is null if the folder can have no siblings.
  Handover(Tree& tree, Siblings::Member* member, const Clock& clock, Flow flow)
      : tree_(tree), member_(member), clock_(clock), flow_(flow) {}

  // Replaces the plan for a file that is, or may be, on its way.
  Op amend(const ItemPtr& item, Op op);
  // The server will not move this file in.
  void note_refusal(Key key) { refused_.insert(key); }

  // Tells the siblings what has changed. The tree must be committed.
  void publish(TimePoint checked_at, bool is_busy);
  // Whether amend() may answer differently than before the last call.
  bool take_news();
  bool is_sibling_busy() const { return member_ != nullptr && member_->is_another_busy(); }

 private:
  bool has_siblings() const { return member_ != nullptr && !member_->is_alone(); }
  std::optional<Transit> transit_of(const Item& file) const;
  void describe(Key key, const ItemPtr& file, Siblings::News& news);
  Op amend_source(const ItemPtr& file, const Transit& transit, Op op);
  Op amend_target(const Transit& transit, Op op);
  Op finish_move(const ItemPtr& file, const Sent& intent);
  bool have_siblings_checked(Key key, Duration pause);

  Tree& tree_;
  Siblings::Member* const member_;
  const Clock& clock_;
  const Flow flow_;
  bool has_told_all_ = false;
  std::set<Key> changed_;  // files, since the last publish()
  std::set<Key> refused_;
  TimePoint last_arrival_at_;
  TimePoint expires_at_;  // when the stored files are next reviewed
  std::uint64_t known_version_ = 0;
};

}  // namespace gabion::sync
