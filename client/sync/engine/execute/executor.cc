// The executor's entry points and its changes of the state. The files beside it have the other operations.
#include "client/sync/engine/execute/executor.h"

#include "client/sync/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "client/sync/names.h"
#include "common/planted_bugs.h"

namespace gabion::sync {

Executor::Executor(Ports ports, Tree& tree, Scanner& scanner, Failures& failures, DeleteGuard& guard, Handover& handover,
                   std::string device)
    : ports_(ports),
      tree_(tree),
      scanner_(scanner),
      failures_(failures),
      guard_(guard),
      handover_(handover),
      device_(std::move(device)) {}

bool Executor::is_downloaded(const Item& item) const {
  const auto found = downloads_.find(item.key);
  return found != downloads_.end() && found->second.content == item.remote->content;
}

void Executor::prepare(const Op& op) {
  if (op.type < Op::Type::check_history) return change_state(op);
  if (op.type < Op::Type::hash) return ask_server(op);
  if (op.type < Op::Type::download || (op.type == Op::Type::download && !is_downloaded(*op.item))) return prepare_job(op);
  prepare_local_change(op);
}

Result<> Executor::run() {
  questions_ = 0;
  // A download must be durable before it has a name, or a power cut could leave an empty file that counts as an edit.
  if (!changes_.empty() && !planted(Bug::sync_place_unflushed)) TRY_OK(ports_.files.flush());
  TRY_OK(ports_.store.commit());
  if (!jobs_.empty()) ports_.jobs.start(std::exchange(jobs_, {}));
  if (changes_.empty()) return {};
  for (const LocalChange& change : std::exchange(changes_, {})) apply(change);
  claimed_.clear();
  // The state must not claim a change that a power cut can undo: a missing file would count as deleted.
  if (!planted(Bug::sync_commit_unflushed)) TRY_OK(ports_.files.flush());
  guard_.save();
  return ports_.store.commit();
}

void Executor::change_state(const Op& op) {
  if (op.type == Op::Type::unsync) return unsync(*op.item);
  if (op.type == Op::Type::bind) return bind(*op.item, *op.other);
  if (op.type == Op::Type::take_over) return take_over(*op.item, *op.other);
  if (op.type == Op::Type::mark_moved) return mark_moved(*op.item);
  if (op.type == Op::Type::adopt) return adopt(*op.item, *op.other);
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
    item.local->hold = Hold::moved_away;
    return unsync(std::move(item));
  }
  if (op.type == Op::Type::expire_sent) {
    item.sent.clear();
  } else if (op.type == Op::Type::set_hold) {
    item.local->hold = op.hold;
  } else if (op.type == Op::Type::mark_deleted) {
    item.gone->is_moved = false;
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
  // An edit is kept even if it has made the file what it once was.
  if (item.synced && item.local->history == History::unchecked) item.local->history = History::new_version;
  const Key local = tree_.split_off_local(item);
  if (item.kind == Kind::folder) scanner_.mark(local);
}

void Executor::take_over(Item item, Item moved) {
  moved.gone = Gone{moved.local->stamp};
  item.local = std::exchange(moved.local, std::nullopt);
  tree_.save(std::move(moved));
  tree_.save(std::move(item));
}

// The folders that have gone with it are part of the move.
void Executor::mark_moved(Item file) {
  for (const ItemPtr& above : tree_.ancestors(Side::remote, file).value_or(std::vector<ItemPtr>())) {
    if (!above->gone || above->gone->is_moved) break;
    Item folder = *above;
    folder.gone->is_moved = true;
    tree_.save(std::move(folder));
  }
  file.gone->is_moved = true;
  if (find_sent(file, Sent::Change::move_out) == nullptr)
    file.sent.push_back({Sent::Change::move_out, {}, {}, {}, ports_.clock.wall()});
  tree_.save(std::move(file));
}

// The file keeps the merge base that it had in the other folder, so edits on either side follow it.
void Executor::adopt(Item item, const Item& arrival) {
  const Sent intent = *find_sent(arrival, Sent::Change::move_in);
  const Remote& remote = *item.remote;
  const bool is_same_there = remote.digest.empty() && remote.attributes == intent.attributes && !is_stand_in(intent.digest);
  const bool is_same_here = arrival.local && arrival.local->digest == intent.digest;
  item.synced = Synced{intent.place, is_same_there ? remote.content : "", intent.digest, intent.attributes,
                       is_same_here ? arrival.local->stamp.attributes : intent.attributes};
  item.sent.clear();
  ports_.store.record({ports_.clock.wall(), Event::What::uploaded, tree_.shown_path(item), {}});
  if (arrival.key == item.key) return tree_.save(std::move(item));
  Item local = arrival;
  local.sent.clear();
  tree_.transfer_local(local, std::move(item));
}

void Executor::bind(const Item& item, const Item& local) {
  Item bound = item;
  if (!bound.synced) {
    bound.local = local.local;
    bound.synced = agreed_base(bound);
    if (local.local->history == History::earlier_version) bound.synced->content.clear();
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
