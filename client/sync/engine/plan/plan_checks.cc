#include "client/sync/engine/plan/plan_checks.h"

#include "client/sync/names.h"

namespace gabion::sync {

bool PlanChecks::is_on_both_sides(Key folder) const {
  const ItemPtr item = tree_.get(folder);
  return item && item->synced && is_on_server(*item) && tree_.path(Side::local, *item);
}

Op PlanChecks::check_local_path(const ItemPtr& item, const Location& here) {
  if (here.state == State::ignored) return {Type::idle, item};
  if (here.state == State::excluded) {
    if (item->kind == Kind::folder) return {Type::idle, item};
    return {Type::unsyncable, item, nullptr, "It is in a folder that is excluded from the sync."};
  }
  if (here.path.size() + (item->kind == Kind::folder ? 1 : 0) > kPathBytesMax) {
    return {Type::unsyncable, item, nullptr, "Its path is longer than the 1,024 bytes that a disk allows."};
  }
  return {Type::rest, item};
}

Hold PlanChecks::hold_of_folder(const Item& item) const {
  const ItemPtr folder = tree_.get(item.local->place.parent);
  return folder && folder->local && !folder->remote ? folder->local->hold : Hold::none;
}

Op PlanChecks::check_hold(const ItemPtr& item) const {
  const Hold hold = item->local->hold != Hold::none ? item->local->hold : hold_of_folder(*item);
  return hold == Hold::none ? Op{Type::rest, item} : withhold(item, hold);
}

bool PlanChecks::lacks_rules(const Item& item) const {
  for (ItemPtr folder = tree_.get(item.local->place.parent); folder && folder->local;
       folder = folder->key == kRoot ? nullptr : tree_.get(folder->local->place.parent)) {
    const Place place{folder->key, std::string(kSharedIgnoreFile)};
    const ItemPtr there = tree_.at(Side::remote, place);
    if (there && there->kind == Kind::file && is_on_server(*there) && (!there->synced || is_edited(Side::remote, *there)))
      return true;
    if (folder->key == kRoot || item.local->place == place) continue;
    // A download is known before the scanner has read it.
    const auto rules = tree_.folder_rules().find(folder->key);
    const bool is_known = rules != tree_.folder_rules().end();
    const ItemPtr here = tree_.at(Side::local, place);
    if (is_known && (!rules->second.filter || rules->second.unsettled_since)) return true;
    if (here && here->kind == Kind::file && (!is_known || rules->second.stamp != here->local->stamp)) return true;
  }
  return false;
}

}  // namespace gabion::sync
