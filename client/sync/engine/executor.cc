// The executor's entry points and its changes of the state. executor_jobs.cc and executor_folder.cc have the other operations.
#include "client/sync/engine/executor.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/sync/engine/deletion_rule.h"
#include "client/sync/engine/move_rule.h"
#include "client/sync/engine/restore_rule.h"
#include "client/sync/names.h"
#include "common/planted_bugs.h"

namespace gabion::sync {

Executor::Executor(Ports ports, Tree& tree, Scanner& scanner, Failures& failures, DeleteGuard& guard, std::string device)
    : ports_(ports), tree_(tree), scanner_(scanner), failures_(failures), guard_(guard), device_(std::move(device)) {}

bool Executor::is_downloaded(const Item& item) const {
  const auto found = downloads_.find(item.key);
  return found != downloads_.end() && found->second.content == item.remote->content;
}

void Executor::prepare(const Op& op) {
  if (op.type < Op::Type::hash) return change_state(op);
  if (op.type < Op::Type::download || (op.type == Op::Type::download && !is_downloaded(*op.item))) return prepare_job(op);
  prepare_local_change(op);
}

Result<> Executor::run() {
  // A download must be durable before it has a name, or a power cut could leave an empty file that counts as an edit.
  if (!changes_.empty() && !planted(Bug::sync_place_unflushed)) TRY_OK(ports_.files.flush());
  TRY_OK(commit());
  if (!jobs_.empty()) ports_.jobs.start(std::exchange(jobs_, {}));
  if (changes_.empty()) return {};
  for (const LocalChange& change : std::exchange(changes_, {})) apply(change);
  claimed_.clear();
  // The state must not claim a change that a power cut can undo: a missing file would count as deleted.
  if (!planted(Bug::sync_commit_unflushed)) TRY_OK(ports_.files.flush());
  guard_.save();
  return commit();
}

Result<> Executor::commit() const {
  if (ports_.keys != nullptr) TRY_OK(ports_.keys->commit());
  return ports_.store.commit();
}

void Executor::change_state(const Op& op) {
  if (op.type == Op::Type::unsync) return unsync(*op.item);
  if (op.type == Op::Type::bind) return bind(*op.item, *op.other);
  if (op.type == Op::Type::take_over) return take_over(*op.item, *op.other);
  if (op.type == Op::Type::keep_name) {
    Item aside;
    aside.local = op.item->local;
    tree_.transfer_local(*op.other, *op.item);
    tree_.add(std::move(aside));
    return;
  }
  if (op.type == Op::Type::wake_children) return tree_.wake_children(Side::local, op.item->key);
  if (op.type == Op::Type::detach) {
    scanner_.mark(op.item->local->place.parent);
    return tree_.drop_local(op.item->key, Tree::Base::drop);
  }
  Item item = *op.item;
  if (op.type == Op::Type::leave_behind) {
    item.local->is_moved_away = true;
    forget_former_node(tree_, item);
    return unsync(std::move(item));
  }
  if (op.type == Op::Type::expire_sent) {
    item.sent.clear();
  } else if (op.type == Op::Type::contest_move) {
    item.synced->place.name.clear();
  } else if (op.type == Op::Type::refuse) {
    item.local->is_refused = true;
  } else if (op.type == Op::Type::agree_on_content) {
    item.synced = agreed_base(item);
    item.synced->place = op.item->synced->place;
  } else {
    item.synced->place = op.type == Op::Type::agree_on_place ? item.remote->place : Place();
  }
  tree_.save(std::move(item));
}

void Executor::unsync(Item item) {
  if (!item.local || !item.remote) {
    item.synced.reset();
    return tree_.save(std::move(item));
  }
  const Key local = tree_.split_off_local(item);
  if (item.kind == Kind::folder) scanner_.mark(local);
}

void Executor::take_over(Item item, Item moved) {
  note_moved_over(tree_, moved);
  const bool changes_folder = moved.local->place.parent != moved.remote->place.parent;
  const Departure departure = changes_folder ? Departure::certain : Departure::likely;
  set_departure(tree_, moved,
                is_in_synced_repository(tree_, moved) && is_in_synced_repository(tree_, item) ? Departure::none : departure);
  item.local = std::exchange(moved.local, std::nullopt);
  item.local->is_successor = true;
  item.synced->local_attributes.mtime_ns = 0;  // an older file is no sign of an old copy of the folder here
  tree_.save(std::move(moved));
  tree_.save(std::move(item));
}

void Executor::bind(const Item& item, const Item& local) {
  Item bound = item;
  if (!bound.synced) {
    bound.local = local.local;
    bound.synced = agreed_base(bound);
    // Each side keeps its modification time. If only one is executable, that counts as a change.
    if (bound.synced->local_attributes.executable != bound.synced->remote_attributes.executable) {
      bound.synced->local_attributes.executable = bound.synced->remote_attributes.executable = false;
    }
  }
  tree_.transfer_local(local, std::move(bound));
  if (item.kind != Kind::folder) return;
  scanner_.mark(item.key);
  tree_.wake_children(Side::remote, item.key);
}

std::string Executor::free_name(Side side, const Item& item, Key parent, const std::string& label) const {
  for (int attempt = 1;; ++attempt) {
    const std::string numbered = attempt == 1 ? label : fmt::format("{} {}", label, attempt);
    Place place{parent, labelled_name(place_on(side, item).name, item.kind == Kind::folder, numbered)};
    // The copy of a branch is then a branch too.
    if (tree_.shown_path(item).find(".git/refs/") != std::string::npos) std::ranges::replace(place.name, ' ', '_');
    bool is_free = !tree_.at(Side::local, place) && !tree_.at(Side::remote, place);
    // The last attempt may have met the name in another case, for which there is no index.
    if (is_free && side == Side::local && ports_.files.is_same_name("a", "A") && failures_.find(item)) {
      ports_.store.for_children(side, parent, [&](const ItemPtr& other) {
        is_free = !ports_.files.is_same_name(other->local->place.name, place.name);
        return is_free;
      });
    }
    if (is_free) return std::move(place.name);
  }
}

}  // namespace gabion::sync
