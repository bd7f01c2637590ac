#include "client/sync/engine/plan/add_planner.h"

#include <algorithm>

#include "client/sync/engine/plan/plan_checks.h"
#include "client/sync/names.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// "scan.pdf", "scan (2).pdf", and so on.
std::string numbered_name(const Item& item, std::uint64_t number) {
  const std::string& name = item.local->place.name;
  return number == 1 ? name : labelled_name(name, item.kind == Kind::folder, std::to_string(number));
}

bool was_added_under_its_name(const Item& item) {
  const std::string& added = item.synced->place.name;
  if (added == item.local->place.name || item.synced->place.parent == 0) return true;
  return std::ranges::any_of(split(added, '('), [&](std::string_view part) {
    return added == numbered_name(item, parse_u64(part.substr(0, part.find(')'))).value_or(1));
  });
}

class AddPlanner : PlanChecks {
 public:
  explicit AddPlanner(const Tree& tree) : PlanChecks(tree) {}

  Op plan(const ItemPtr& item) const {
    if (!item->local) return {item->synced ? Type::unsync : Type::rest, item};
    const Location here = tree_.locate(Side::local, *item);
    if (here.state == State::unreachable) return {Type::wait, item};
    if (item->kind == Kind::folder) return {must_part(*item) ? Type::unsync : Type::rest, item};
    if (!item->synced) {
      if (Op refusal = check_local_path(item, here); refusal.type != Type::rest) return refusal;
    }
    if (item->local->digest.empty()) return {Type::hash, item};
    if (must_part(*item)) return {Type::unsync, item};
    return item->synced ? Op{Type::rest, item} : add_file(item);
  }

 private:
  // Whether the local entry is no longer what was added as this node.
  bool must_part(const Item& item) const {
    if (!item.synced) return item.remote.has_value();
    if (!was_added_under_its_name(item)) return true;
    if (item.kind == Kind::file) return is_edited(Side::local, item);
    return !is_on_server(item) || item.local->place.parent != item.synced->place.parent;
  }

  // Folders are made only for a new file, so that those which were cleared away on the server do not come back.
  Op add_file(const ItemPtr& file) const {
    ItemPtr next = file;
    for (ItemPtr above = file; !above->synced || (above->key != kRoot && must_part(*above));
         above = tree_.get(above->local->place.parent)) {
      if (must_part(*above)) return {Type::unsync, above};
      if (above->local->hold != Hold::none) return withhold(file, above->local->hold);
      next = above;
    }
    return lacks_rules(*next) ? Op{Type::wait, file} : choose_name(next);
  }

  // What the server has already is not added again, so that a lost database makes no duplicates.
  Op choose_name(const ItemPtr& item) const {
    for (std::uint64_t number = 1;; ++number) {
      const Place place{item->local->place.parent, numbered_name(*item, number)};
      const ItemPtr occupant = tree_.at(Side::remote, place);
      if (!occupant && (number == 1 || !tree_.at(Side::local, place))) return {Type::create, item, nullptr, {}, place.name};
      if (!occupant || occupant->kind != item->kind || !is_on_server(*occupant)) continue;
      if (occupant->local ? item->kind == Kind::folder && must_part(*occupant) : occupant->synced.has_value()) {
        return {Type::unsync, occupant};
      }
      if (occupant->local) continue;
      if (item->kind == Kind::folder || occupant->remote->digest == item->local->digest) return {Type::bind, occupant, item};
      if (needs_comparing(*occupant->remote, *item->local)) return {Type::compare, occupant, item};
    }
  }
};

}  // namespace

Op plan_addition(const Tree& tree, const ItemPtr& item, WallMicros now) {
  // The disk's ignore rules reach this folder too. A local change of them is set aside.
  if (item->kind == Kind::file && item->remote && item->remote->place.name == kSharedIgnoreFile) {
    const bool is_moved = item->local && item->local->place != item->remote->place;
    if (is_moved) return {Op::Type::unsync, item};
    return plan(tree, item, now, Flow::download);
  }
  return AddPlanner(tree).plan(item);
}

}  // namespace gabion::sync
