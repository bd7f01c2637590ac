// The executor's changes of the local folder.
#include <fmt/format.h>

#include <utility>

#include "client/sync/engine/execute/executor.h"
#include "client/sync/engine/rules/left_out_versions.h"
#include "client/sync/engine/rules/restore_rule.h"
#include "client/sync/names.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

Error moved_meanwhile() { return {Errc::conflict, "Its folder was moved or deleted meanwhile."}; }

// An edit of the rules is deliberate, but a WebDAV client stores an empty file in the middle of a save.
bool takes_rules_away(const Tree& tree, const Op& op) {
  const Item& item = *op.item;
  if (item.kind != Kind::file || !item.local || !item.local->place.name.starts_with(kSharedIgnoreFile)) return false;
  if (op.type == Op::Type::download) return item.remote->size == 0 || has_restored_rules(tree, item);
  return op.type == Op::Type::delete_locally || op.type == Op::Type::set_aside || op.type == Op::Type::move_locally ||
         op.type == Op::Type::park;
}

// A failure is listed under the item's present path, which says nothing of the names that clash.
Error with_names(Error error, const Ports& ports, const Item& item, const Place& target) {
  if (error.code != Errc::invalid || (item.local && item.local->place == target)) return error;
  std::string beside;
  ports.store.for_children(Side::local, target.parent, [&](const ItemPtr& other) {
    const std::string& name = other->local->place.name;
    if (other->key != item.key && ports.files.is_same_name(name, target.name)) beside = fmt::format(" beside \"{}\"", name);
    return beside.empty();
  });
  if (item.local || !beside.empty())
    error.message = fmt::format("It cannot be named \"{}\"{}. {}", target.name, beside, error.message);
  return error;
}

}  // namespace

// The local entry that has the item's name in another case, and that the server has moved or deleted.
ItemPtr Executor::leaving_namesake(const Item& item) const {
  ItemPtr found;
  if (!item.remote) return found;
  ports_.store.for_children(Side::local, item.remote->place.parent, [&](const ItemPtr& other) {
    const Place& place = other->local->place;
    if (!other->synced || other->key == item.key || !ports_.files.is_same_name(place.name, item.remote->place.name)) return true;
    const bool leaves = tree_.locate(Side::remote, *other).state != Location::State::included ||
                        (other->remote->place != other->synced->place && other->remote->place != place);
    if (leaves) found = other;
    return !found;
  });
  return found;
}

void Executor::prepare_local_change(const Op& op) {
  // It may be waiting for this item: to take its name, or to move its contents into it.
  if (const ItemPtr namesake = blocked_.erase(op.item->key) != 0 ? leaving_namesake(*op.item) : nullptr;
      namesake && !is_busy(namesake->key)) {
    blocked_.erase(namesake->key);
    prepare_local_change({Op::Type::park, namesake, tree_.get(namesake->local->place.parent)});
  }
  Item item = *op.item;
  if (op.type == Op::Type::download) item.remote->digest = downloads_.at(item.key).digest;
  LocalChange change{op.type, item.key, item.local ? item.local->place : item.remote->place, std::nullopt};
  if (op.type == Op::Type::download && !planted(Bug::sync_forget_placing)) {
    const Remote& remote = *item.remote;
    const Place& place = item.synced ? item.synced->place : remote.place;
    item.placing = Placing{downloads_.at(item.key).staged.identity,
                           {place, remote.content, remote.digest, remote.attributes, remote.attributes}};
  } else if (op.type == Op::Type::make_folder) {
    item.placing = Placing{{}, {item.remote->place, {}, {}, {}, {}}};
  } else if (op.type == Op::Type::move_locally) {
    change.target = item.remote->place;
  } else if (op.type == Op::Type::park) {
    change.target = {op.other->key, free_name(Side::local, item, op.other->key, "moving")};
  } else if (op.type == Op::Type::rename_conflict) {
    const std::string label = op.name.empty() ? conflict_label(ports_.clock.wall(), device_) : op.name;
    change.target.name = free_name(Side::local, item, change.target.parent, label);
    const ItemPtr rival = tree_.at(Side::remote, item.local->place);
    if (rival && item.local->kms_key.empty()) item.local->kms_key = rival->remote->kms_key;
  }
  if (item.local && item.kind == Kind::folder && op.type != Op::Type::delete_locally) scanner_.withhold_below(item.key);
  if (takes_rules_away(tree_, op)) scanner_.withhold_below(item.local->place.parent);
  // After a crash, these changes must not look like the user's.
  if (item.synced && (op.type == Op::Type::move_locally || op.type == Op::Type::park || op.type == Op::Type::delete_locally)) {
    change.base_place = std::exchange(item.synced->place, Place());
    if (op.type == Op::Type::delete_locally) item.synced->place.name = item.local->place.name;
  }
  if (item != *op.item) tree_.save(std::move(item));
  claimed_.insert(change.key);
  changes_.push_back(std::move(change));
}

void Executor::apply(const LocalChange& change) {
  const ItemPtr before = tree_.get(change.key);
  if (!before) return;
  Item item = *before;
  item.placing.reset();
  if (const Result<> changed = change_folder(change, item); changed) {
    failures_.remove(item.key);
    // A write in this instant might not change the stamp, so such a file is hashed again.
    const WallMicros now = ports_.clock.wall();
    if (item.local && settles_at(item.local->stamp, now) > now) item.local->digest.clear();
  } else {
    const bool is_blocked = changed.error().code == Errc::invalid && leaving_namesake(item);
    if (is_blocked) blocked_.insert(item.key);
    failures_.add(
        item,
        is_blocked ? Error(Errc::conflict, changed.error().message) : with_names(changed.error(), ports_, item, change.target),
        is_blocked ? Failures::Cause::other : Failures::Cause::local);
    if (item.synced && change.base_place) item.synced->place = *change.base_place;
    // An earlier operation may have given the folder in which the server deleted it another key.
    if (change.type == Op::Type::delete_locally && item.synced && item.local && !item.remote &&
        item.synced->place.parent == change.target.parent) {
      item.synced->place.parent = item.local->place.parent;
    }
    if (changed.error().code == Errc::conflict) {
      scanner_.mark(change.target.parent);
      if (item.local) scanner_.mark(item.local->place.parent);
      if (item.kind == Kind::folder) scanner_.mark(item.key);
    }
  }
  tree_.save(std::move(item));
}

// Leaves the item as it was if it fails. Paths are taken now, as earlier changes of this step may have moved a folder.
Result<> Executor::change_folder(const LocalChange& change, Item& item) {
  const std::optional<Seen> current = tree_.seen(tree_.get(item.key));
  // An earlier operation may have given the item's folder another key.
  const bool stays = change.type != Op::Type::move_locally && change.type != Op::Type::park && item.local;
  const Place target{stays ? item.local->place.parent : change.target.parent, change.target.name};
  const std::optional<Seen> parent = tree_.seen(tree_.get(target.parent));
  const bool creates = change.type == Op::Type::make_folder || (change.type == Op::Type::download && !item.synced);
  if (!parent || current.has_value() == creates) return moved_meanwhile();
  // The tree may still have an entry there that has left the folder.
  if (const ItemPtr occupant = tree_.at(Side::local, target); occupant && occupant->key != item.key) return moved_meanwhile();

  Event event{ports_.clock.wall(), Event::What::downloaded, join_path(parent->path, target.name), {}};
  if (change.type == Op::Type::download) {
    TRY_OK(place_download(item, current, *parent));
    if (target.name == kSharedIgnoreFile || is_in_git_folder(event.path)) scanner_.mark(target.parent);
  } else if (change.type == Op::Type::make_folder) {
    TRY(const Stamp stamp, ports_.files.make_folder(*parent, target.name));
    item.local = Local{target, 0, Skip::none, {stamp.identity, 0, 0, {}}, {}};
    item.synced = agreed_base(item);
    scanner_.mark(item.key);
    tree_.wake_children(Side::remote, item.key);
  } else if (change.type == Op::Type::set_attributes) {
    TRY(item.local->stamp, ports_.files.set_attributes(*current, item.remote->attributes));
    const Place place = item.synced->place;
    item.synced = agreed_base(item);
    item.synced->place = place;
    return {};
  } else if (change.type == Op::Type::set_aside) {
    TRY_OK(ports_.files.set_aside(*current));
    allow_left_out(ports_.store, current->path, *item.local);
    item.local.reset();
    item.synced.reset();
    event = {event.at, Event::What::moved_locally, join_path(kLeftOutFolder, current->path), current->path};
  } else if (change.type == Op::Type::delete_locally) {
    if (item.kind == Kind::folder && tree_.has_children(Side::local, item.key)) return moved_meanwhile();
    TRY_OK(ports_.files.remove(*current));
    if (item.queue == guard_.queue()) guard_.count_deletion(item);
    item.local.reset();
    item.synced.reset();
    event.what = Event::What::deleted_locally;
  } else {
    TRY(const Stamp stamp, ports_.files.move(*current, *parent, target.name));
    if (item.kind == Kind::file) item.local->stamp = stamp;
    item.local->place = target;
    if (change.type == Op::Type::move_locally) item.synced->place = target;
    event.what = change.type == Op::Type::rename_conflict ? Event::What::conflict : Event::What::moved_locally;
    event.former_path = current->path;
  }
  ports_.store.record(event);
  return {};
}

Result<> Executor::place_download(Item& item, const std::optional<Seen>& current, const Seen& parent) {
  const Remote& remote = *item.remote;
  const Staged& staged = downloads_.at(item.key).staged;
  const auto stamp = current ? ports_.files.replace(staged, remote.attributes, *current)
                             : ports_.files.place(staged, remote.attributes, parent, remote.place.name);
  // It may be the download that is gone.
  const auto is = [&](Errc code) { return stamp.error().code == code; };
  if (!stamp && !is(Errc::conflict) && !is(Errc::invalid) && !is(Errc::denied) && !is(Errc::exhausted)) {
    ports_.files.discard(staged);
    downloads_.erase(item.key);
  }
  if (!stamp) return stamp.error();
  downloads_.erase(item.key);
  if (!item.local) item.local = Local{remote.place, 0, Skip::none, {}, {}};
  item.local->stamp = *stamp;
  item.local->digest = remote.digest;
  const Place place = item.synced ? item.synced->place : remote.place;
  item.synced = agreed_base(item);
  item.synced->place = place;
  return {};
}

}  // namespace gabion::sync
