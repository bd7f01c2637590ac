#include "client/sync/engine/plan/planner.h"

#include <algorithm>

#include "client/sync/engine/git/git_index.h"
#include "client/sync/engine/plan/add_planner.h"
#include "client/sync/engine/plan/plan_checks.h"
#include "client/sync/engine/rules/database_rule.h"
#include "client/sync/engine/rules/deletion_rule.h"
#include "client/sync/engine/rules/hold_rule.h"
#include "client/sync/engine/rules/move_rule.h"
#include "client/sync/engine/rules/restore_rule.h"
#include "client/sync/names.h"
#include "client/sync/source.h"
#include "common/aside_name.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

using Type = Op::Type;

// A request that has not shown in the feed for this long never will.
constexpr WallMicros kSentLifetime = 3600ull * 1000 * 1000;

bool is_active(const Op& op) { return op.type > Type::unsyncable; }

bool remote_edited(const Item& item) { return is_edited(Side::remote, item); }

bool remote_moved(const Item& item) { return item.remote->place != item.synced->place; }

Op left_on_server(const ItemPtr& item) {
  return {Type::unsyncable, item, nullptr, "It was changed, moved or deleted on the server, and this folder only uploads."};
}

// Replaces a step that would make a new file or folder of one that the server has moved out of what is synced.
Op withhold_if_out_of_reach(const Tree& tree, Op op, Flow flow) {
  const ItemPtr item = op.type == Type::unsync                                  ? op.item
                       : op.type == Type::bind && op.item->kind == Kind::folder ? op.other
                                                                                : nullptr;
  if (!item || !item->synced || !item->local || !item->remote || !can_be_left_behind(*item, flow)) return op;
  const auto is_included = [&](Side side) { return tree.locate(side, *item).state == Location::State::included; };
  return is_included(Side::local) && !is_included(Side::remote) ? Op{Type::leave_behind, item} : op;
}

class Planner : PlanChecks {
 public:
  Planner(const Tree& tree, Flow flow) : PlanChecks(tree), flow_(flow) {}

  Op plan(const ItemPtr& item) const {
    if (!item->local && !item->remote) return {Type::idle, item};
    const Location here = tree_.locate(Side::local, *item);
    const Location there = tree_.locate(Side::remote, *item);
    if (item->local && here.state == State::unreachable) return {Type::wait, item};  // its folder is missing
    if (item->remote && there.state == State::unreachable) return {Type::wait, item};
    if (!item->synced) {
      if (item->local && item->remote) return {Type::unsync, item};
      return item->local ? only_local(item, here) : only_remote(item, there);
    }
    if (there.state == State::ignored && here.state == State::ignored) return {Type::detach, item};
    const bool is_there = there.state == State::included;
    if (!item->local) return is_there ? gone_locally(item) : Op{Type::unsync, item};
    if (item->remote && item->local->hold == Hold::earlier) return withhold(item, Hold::earlier);
    if (Op rescue = spare_replaced_file(item); rescue.type != Type::rest) return rescue;
    if (!is_there) return gone_remotely(item);
    if (const ItemPtr saved = saved_over(*item)) return {Type::keep_name, item, saved};
    if (Op rescue = keep_edit_out_of_backup(item); is_active(rescue)) return rescue;

    Op for_place = merge_place(item, here);
    if (is_active(for_place) || item->kind == Kind::folder) return for_place;
    const Op for_content = merge_content(item);
    // A conflict copy belongs beside the file, in its new place.
    if (for_content.type == Type::unsync && for_place.type == Type::wait && remote_moved(*item)) return for_place;
    return is_active(for_content) || for_place.type == Type::rest ? for_content : for_place;
  }

 private:
  // The new file that a program has put in the place of this one, after renaming that aside.
  ItemPtr saved_over(const Item& item) const {
    if (item.kind != Kind::file || !item.synced || !item.local || !item.remote) return nullptr;
    if (planted(Bug::sync_node_follows_backup)) return nullptr;
    const Place &was = item.synced->place, &is = item.local->place;
    if (is.parent != was.parent || is == item.remote->place || !is_aside_name(was.name, is.name)) return nullptr;
    if (std::ranges::count(item.sent, Sent::Change::move, &Sent::change) != 0) return nullptr;
    ItemPtr next = tree_.at(Side::local, was);
    const bool is_new = next && next->kind == Kind::file && !next->synced && !next->remote && next->sent.empty();
    return is_new ? next : nullptr;
  }

  // Before an overruled move is undone, as the file that it has replaced would look deleted afterwards.
  Op spare_replaced_file(const ItemPtr& item) const {
    const ItemPtr replaced = is_overruled_move(tree_, *item) ? tree_.at(Side::remote, item->local->place) : nullptr;
    if (!replaced || replaced->kind != Kind::file || !replaced->synced) return {Type::rest, item};
    if (!replaced->local) return {Type::unsync, replaced};
    return {replaced->local->place.parent == kMissing ? Type::wait : Type::rest, item};
  }

  // One side has renamed the file to a backup's name while the other has edited it. Merged, the edit would be out of sight.
  static Op keep_edit_out_of_backup(const ItemPtr& item) {
    const std::string &here = item->local->place.name, &there = item->remote->place.name, &was = item->synced->place.name;
    if (item->kind != Kind::file || planted(Bug::sync_node_follows_backup)) return {Type::rest, item};
    if (!was.empty() && here != was && is_aside_name(there, here) && remote_edited(*item)) return {Type::unsync, item};
    if (there == was || !is_aside_name(here, there) || item->local->digest == item->synced->digest) return {Type::rest, item};
    return {item->local->digest.empty() ? Type::hash : Type::unsync, item};
  }

  // A folder that has left stays only for the withheld work in it. Then it goes, or is an ordinary one with ignored files.
  Op clear_away(const ItemPtr& folder) const {
    if (flow_ == Flow::upload) return withhold(folder, folder->local->hold);
    Op op{Type::delete_locally, folder};
    tree_.store().for_children(Side::local, folder->key, [&](const ItemPtr& child) {
      if (child->local->skip == Skip::clutter) {
        if (op.type == Type::delete_locally) op.item = child;
        return true;
      }
      const bool is_ignored =
          child->kind == Kind::other || (child->local->hold == Hold::none && contents_of(*child) == Contents::ignored);
      op = withhold(folder, is_ignored ? Hold::none : folder->local->hold);
      return is_ignored;
    });
    return op;
  }

  // The disk's ignore rules also reach a folder that only uploads.
  bool takes_from_server(const Item& item) const {
    return flow_ != Flow::upload || (item.kind == Kind::file && item.remote->place.name == kSharedIgnoreFile);
  }

  // What will be left in a local folder when the server's deletions and moves are carried out.
  enum class Contents { nothing, ignored, wanted };
  Contents contents_of(const Item& folder) const {
    Contents all = Contents::nothing;
    tree_.store().for_children(Side::local, folder.key, [&](const ItemPtr& child) {
      const Skip skip = child->local->skip;
      const bool is_deleted = child->synced && !child->remote;
      if (skip == Skip::clutter || (child->synced && child->remote && remote_moved(*child))) return true;
      Contents one = child->kind == Kind::folder && !child->remote ? contents_of(*child) : Contents::nothing;
      if (skip == Skip::ignored || skip == Skip::withheld) one = Contents::ignored;
      if (one == Contents::nothing && !is_deleted) one = Contents::wanted;
      all = std::max(all, one);
      return all != Contents::wanted;
    });
    return all;
  }

  Op only_local(const ItemPtr& item, const Location& here) const {
    if (Op refusal = check_local_path(item, here); refusal.type != Type::rest) return refusal;
    if (item->kind == Kind::folder && item->local->hold == Hold::moved_away) return clear_away(item);
    if (Op hold = check_hold(item); hold.type != Type::rest && flow_ != Flow::download) {
      return item->kind == Kind::folder && contents_of(*item) == Contents::ignored ? Op{Type::idle, item} : hold;
    }
    if (item->kind == Kind::file && item->local->digest.empty()) return {Type::hash, item};
    if (!is_on_both_sides(item->local->place.parent)) return {Type::idle, item};
    const ItemPtr occupant = tree_.at(Side::remote, item->local->place);
    if (occupant) return free_remote_name(item, occupant);
    // Otherwise a deleted folder would come back.
    if (item->kind == Kind::folder && contents_of(*item) == Contents::ignored) return {Type::idle, item};
    if (flow_ == Flow::download)
      return {Type::unsyncable, item, nullptr, "It is not on the server, and this folder only downloads."};
    return {lacks_rules(*item) ? Type::wait : Type::create, item};
  }

  bool is_clutter_on_server(const Item& item) const {
    if (item.kind != Kind::file || item.local) return false;
    return tree_.filter().judge(tree_.path(Side::remote, item).value_or(""), false) == Verdict::clutter;
  }

  // What this computer would show of a folder on the server.
  Contents remote_contents_of(const Item& folder) const {
    Contents all = Contents::nothing;
    tree_.store().for_children(Side::remote, folder.key, [&](const ItemPtr& child) {
      const bool is_ignored = tree_.locate(Side::remote, *child).state == State::ignored;
      if ((is_ignored && is_clutter_on_server(*child)) || (child->synced && !child->local)) return true;
      const bool is_new_folder = child->kind == Kind::folder && !child->local;
      const bool is_hidden = is_ignored || (is_new_folder && remote_contents_of(*child) == Contents::ignored);
      all = is_hidden ? Contents::ignored : Contents::wanted;
      return is_hidden;
    });
    return all;
  }

  Op only_remote(const ItemPtr& item, const Location& there) const {
    if ((there.state != State::included && there.inherited) ||
        (flow_ == Flow::upload && !is_on_both_sides(item->remote->place.parent))) {
      // A folder queues its children when it is created or bound.
      const ItemPtr folder = tree_.get(item->remote->place.parent);
      return {folder && folder->synced ? Type::idle : Type::rest, item};
    }
    if (there.state == State::invalid) return {Type::unsyncable, item, nullptr, "Its name cannot be used on this computer."};
    if (there.state != State::included || !is_on_both_sides(item->remote->place.parent)) return {Type::idle, item};
    const ItemPtr occupant = tree_.at(Side::local, item->remote->place);
    if (!occupant && !takes_from_server(*item)) return {Type::idle, item};
    // Otherwise a deleted folder would come back.
    if (!occupant && item->kind == Kind::folder && remote_contents_of(*item) == Contents::ignored) return {Type::idle, item};
    if (!occupant) return {item->kind == Kind::folder ? Type::make_folder : Type::download, item};
    if (occupant->kind == item->kind && !is_on_server(*occupant)) {
      if (item->kind == Kind::folder) return {Type::bind, item, occupant};
      if (occupant->local->digest.empty()) return {Type::hash, occupant};
      if (occupant->local->digest == item->remote->digest) return {Type::bind, item, occupant};
      if (needs_comparing(*item->remote, *occupant->local)) return {Type::compare, item, occupant};
      if (!occupant->synced && occupant->local->history != History::new_version) {
        return occupant->local->history == History::unchecked ? Op{Type::check_history, occupant, item}
                                                              : Op{Type::bind, item, occupant};
      }
    }
    if (takes_from_server(*item)) return free_local_name(item, occupant);
    const bool wants_name = occupant->kind != Kind::other && (!occupant->synced || pushes_move(*occupant));
    if (!wants_name || occupant->local->hold != Hold::none) return {Type::idle, item};
    // Renaming a folder would cancel the deletions in it.
    return {has_pending_deletions(*item) ? Type::wait : Type::rename_remote_conflict, item};
  }

  bool has_pending_deletions(const Item& folder) const {
    bool found = false;
    tree_.store().for_children(Side::remote, folder.key, [&](const ItemPtr& child) {
      const bool is_deleted = child->synced && !child->local;
      found =
          (is_deleted && !has_leavers(Side::remote, *child)) || (child->kind == Kind::folder && has_pending_deletions(*child));
      return !found;
    });
    return found;
  }

  // As on the server, the replaced file keeps its node, and with it its links and members.
  bool is_moved_over(const Item& file) const {
    return file.kind == Kind::file && pushes_move(file) && file.sent.empty() && is_on_server(file) &&
           !is_aside_name(file.synced->place.name, file.local->place.name);
  }

  Op gone_locally(const ItemPtr& item) const {
    if (flow_ != Flow::download && awaits_upload_of_bytes(tree_, *item)) return {Type::wait, item};
    const ItemPtr successor = item->synced->place.parent == 0 ? nullptr : tree_.at(Side::local, item->remote->place);
    const bool is_back = successor && successor->kind == item->kind && !successor->synced && !successor->remote &&
                         continues(tree_, *item, *successor);
    if (is_back && !remote_moved(*item) && !planted(Bug::sync_no_rebind)) return {Type::bind, item, successor};
    if (flow_ == Flow::download || !deletion_covers(tree_, Side::remote, *item)) return {Type::unsync, item};
    if (item->kind == Kind::file) {
      if (successor && is_overruled_move(tree_, *successor)) return {Type::unsync, item};
      const bool is_replaced = successor && is_moved_over(*successor) && continues(tree_, *item, *successor);
      return is_replaced ? Op{Type::take_over, item, successor} : Op{Type::delete_remotely, item};
    }

    Type type = Type::delete_remotely;
    ItemPtr clutter;
    tree_.store().for_children(Side::remote, item->key, [&](const ItemPtr& child) {
      if (!child->synced && is_clutter_on_server(*child) && !planted(Bug::sync_clutter_keeps_folder)) {
        clutter = child;
        return true;
      }
      const bool goes =
          child->synced ? !child->local || !remote_moved(*child) : find_sent(*child, Sent::Change::move_in) != nullptr;
      type = goes ? Type::wait : Type::unsync;
      return goes;
    });
    return clutter && type == Type::delete_remotely ? Op{type, clutter, item} : Op{type, item};
  }

  // Also for an item that the server has moved out of what is synced. Its place there wins, and only an edit keeps it here.
  Op gone_remotely(const ItemPtr& item) const {
    if (item->kind == Kind::file && item->local->digest.empty()) return {Type::hash, item};
    if (item->remote ? is_edited(Side::local, *item) : !deletion_covers(tree_, Side::local, *item)) return {Type::unsync, item};
    if (item->kind == Kind::file) return flow_ == Flow::upload ? left_on_server(item) : Op{Type::delete_locally, item};
    bool stays = false;
    bool waits = false;
    bool has_resting = false;
    ItemPtr clutter;
    tree_.store().for_children(Side::local, item->key, [&](const ItemPtr& child) {
      if (child->local->skip == Skip::clutter) {
        clutter = child;
        return true;
      }
      waits = true;
      has_resting |= child->queue == Queue::none || child->queue == Queue::conflict_copy;
      stays = !child->synced || (is_on_server(*child) && !remote_moved(*child));
      return !stays;
    });
    if (has_resting && !stays) return {Type::wake_children, item};
    if (stays) return {Type::unsync, item};
    if (flow_ == Flow::upload) return left_on_server(item);
    if (waits) return {Type::wait, item};
    return {Type::delete_locally, clutter ? clutter : item};
  }

  Op merge_content(const ItemPtr& item) const {
    const Local& local = *item->local;
    const Remote& remote = *item->remote;
    const Synced& base = *item->synced;
    if (local.digest.empty()) return {Type::hash, item};
    const bool edited_there = remote_edited(*item);
    const bool edited_here = local.digest != base.digest;
    if (local.digest == (edited_there ? remote.digest : base.digest)) return merge_attributes(item);
    if (!edited_here) return takes_from_server(*item) ? Op{Type::download, item} : left_on_server(item);
    // This folder never follows the move, so its next files of that name would all replace the one that was filed.
    if (flow_ == Flow::upload && is_displaced(Side::remote, *item)) return {Type::unsync, item};
    if (!edited_there && flow_ == Flow::download) return {Type::unsync, item};
    if (is_reverted(*item) && local.history == History::unchecked) return {Type::check_history, item, item};
    if (!edited_there || planted(Bug::sync_local_edit_wins)) return {Type::upload, item};
    if (planted(Bug::sync_remote_edit_wins)) return {Type::download, item};
    if (is_git_index(tree_.shown_path(*item))) return {Type::merge_git_index, item};
    return {resolve_two_edits(*item), item};
  }

  // The server may have the same bytes as this computer, or still those of the merge base. Only digests tell.
  static Type resolve_two_edits(const Item& item) {
    const Remote& remote = *item.remote;
    if (needs_comparing(remote, *item.local)) return Type::compare;
    if (is_stand_in(item.local->digest) || planted(Bug::sync_rewrite_is_edit)) return Type::unsync;
    const bool is_unknown = remote.digest.empty() || is_stand_in(remote.digest);
    if (!is_stand_in(item.synced->digest)) return is_unknown ? Type::compare : Type::unsync;
    return is_stand_in_of_size(item.synced->digest, remote.size) ? Type::compare_base : Type::unsync;
  }

  // Of a file that has the same bytes on both sides.
  Op merge_attributes(const ItemPtr& item) const {
    const Synced& base = *item->synced;
    if (tree_.attributes_to_send(*item) != item->remote->attributes) {
      const bool is_changed_there = item->remote->attributes != base.remote_attributes;
      if (is_changed_there && flow_ != Flow::upload) return {Type::set_attributes, item};
      if (item->local->stamp.attributes != base.local_attributes) {
        return {flow_ == Flow::download ? Type::set_attributes : Type::upload, item};
      }
      if (is_changed_there) return {Type::idle, item};
    }
    Synced agreed = agreed_base(*item);
    agreed.place = base.place;
    return {agreed == base ? Type::rest : Type::agree_on_content, item};
  }

  // Parking would erase the record of the user's move.
  Op park_for(const ItemPtr& item, const ItemPtr& obstacle, Key folder) const {
    return has_unsent_move(*obstacle) ? Op{Type::wait, item} : Op{Type::park, obstacle, tree_.get(folder)};
  }

  Op merge_place(const ItemPtr& item, const Location& here) const {
    if (item->local->place == item->remote->place) return {remote_moved(*item) ? Type::agree_on_place : Type::rest, item};
    if (remote_moved(*item)) return flow_ == Flow::upload ? left_on_server(item) : pull_move(item);
    return flow_ == Flow::download ? Op{Type::forget_place, item} : push_move(item, here);
  }

  bool can_move(Side side, const Item& item, const Place& target) const {
    if (side == Side::remote && move_awaits_move(tree_, item)) return false;
    return is_on_both_sides(target.parent) && !tree_.is_within(side, target.parent, item.key) && !tree_.at(side, target);
  }

  Op push_move(const ItemPtr& item, const Location& here) const {
    if (here.state == State::excluded)
      return {Type::unsyncable, item, nullptr, "It was moved to a path that is excluded from the sync."};
    if (Op refusal = check_local_path(item, here); refusal.type != Type::rest) return refusal;
    const Place& target = item->local->place;
    if (closes_cycle(tree_, *item)) return {Type::forget_place, item};
    if (const Hold hold = hold_of_folder(*item); hold != Hold::none) return {.type = Type::withheld, .item = item, .hold = hold};
    if (!is_on_both_sides(target.parent) || move_awaits_move(tree_, *item)) return {Type::wait, item};
    if (tree_.is_within(Side::remote, target.parent, item->key)) return {Type::wait, item};  // for the target's own move
    const ItemPtr occupant = tree_.at(Side::remote, target);
    return occupant ? free_remote_name(item, occupant) : Op{Type::move_remotely, item};
  }

  Op pull_move(const ItemPtr& item) const {
    const Place& target = item->remote->place;
    if (!is_on_both_sides(target.parent)) return {Type::wait, item};
    if (tree_.is_within(Side::local, target.parent, item->key)) {
      // Here the target is inside the item, so one of the folders between them is not where the server has it.
      for (ItemPtr above = tree_.get(target.parent); above && above->key != item->key;
           above = tree_.get(above->local->place.parent)) {
        if (has_two_parents(*above)) return park_for(item, above, kRoot);
      }
      return {Type::wait, item};
    }
    const ItemPtr occupant = tree_.at(Side::local, target);
    return occupant ? free_local_name(item, occupant) : Op{Type::move_locally, item};
  }

  // Whether the other side has moved something out of the folder that it has deleted.
  bool has_leavers(Side side, const Item& folder) const {
    bool found = false;
    tree_.store().for_children(side, folder.key, [&](const ItemPtr& child) {
      found = (child->local && child->remote) || (child->kind == Kind::folder && has_leavers(side, *child));
      return !found;
    });
    return found;
  }

  // `item` wants the name that `occupant` has on the server. If the occupant is to keep it, its own plan renames the item.
  Op free_remote_name(const ItemPtr& item, const ItemPtr& occupant) const {
    if (!is_on_server(*occupant)) return {Type::unsyncable, item, nullptr, "An ignored entry has its name on the server."};
    if (const ItemPtr saved = saved_over(*occupant)) return {Type::keep_name, occupant, saved};
    if (flow_ == Flow::download || move_awaits_move(tree_, *item) || planted(Bug::sync_no_swap)) return {Type::wait, item};
    if (flow_ == Flow::upload && occupant->synced && occupant->local && remote_moved(*occupant)) {
      return {Type::rename_remote_conflict, occupant};
    }
    const bool is_stuck = pushes_move(*occupant) && !is_move_blocked(tree_, *occupant) && tree_.path(Side::local, *occupant) &&
                          !can_move(Side::remote, *occupant, occupant->local->place);
    // What a deleted folder still contains may be waiting to move into the item.
    const bool is_replaced_folder =
        occupant->synced && !occupant->local && has_leavers(Side::remote, *occupant) && gone_locally(occupant).type == Type::wait;
    return is_stuck || is_replaced_folder ? Op{Type::step_aside, occupant} : Op{Type::wait, item};
  }

  // `item` wants the name that `occupant` has on this computer.
  Op free_local_name(const ItemPtr& item, const ItemPtr& occupant) const {
    if ((occupant->queue == Queue::unsyncable || occupant->local->skip == Skip::withheld) && !item->synced)
      return {Type::idle, item};  // the path is listed already
    if (occupant->kind == Kind::other) {
      return {Type::unsyncable, item, nullptr, "An entry that is not synced has its name on this computer."};
    }
    if (!occupant->synced) return {Type::rename_conflict, occupant};
    if (const ItemPtr saved = saved_over(*occupant)) return {Type::keep_name, occupant, saved};
    const Op parking = park_for(item, occupant, occupant->local->place.parent);
    if (!is_on_server(*occupant)) {
      const bool is_emptying = has_leavers(Side::local, *occupant) && gone_remotely(occupant).type == Type::wait;
      return is_emptying ? parking : Op{Type::wait, item};
    }
    if (!remote_moved(*occupant)) return {Type::rename_conflict, occupant};
    return can_move(Side::local, *occupant, occupant->remote->place) ? Op{Type::wait, item} : parking;
  }

  const Flow flow_;
};

}  // namespace

Op plan(const Tree& tree, const ItemPtr& item, WallMicros now, Flow flow) {
  if (item->kind == Kind::other)
    return item->local->hold == Hold::none ? Op{Type::idle, item} : withhold(item, item->local->hold);
  if (!item->sent.empty() && item->sent.back().at + kSentLifetime < now) return {Type::expire_sent, item};
  if (std::optional<Op> op = plan_left_out(tree, item, flow)) return *std::move(op);
  Op op = flow == Flow::add ? plan_addition(tree, item, now) : Planner(tree, flow).plan(item);
  op = withhold_if_out_of_reach(tree, std::move(op), flow);
  op = adjust_after_restore(tree, std::move(op), flow);
  if (flow != Flow::add) op = keep_journal_with_database(tree, std::move(op));
  const bool sends_work = op.type == Type::create || op.type == Type::upload;
  if (sends_work && flow != Flow::add && upload_awaits_move(tree, *op.item)) op.type = Type::wait;
  if (op.type == Type::rest && !item->sent.empty()) op.type = Type::idle;
  return op;
}

}  // namespace gabion::sync
