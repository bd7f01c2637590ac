#include "client/sync/engine/git_activity.h"

namespace gabion::sync {
namespace {

// Another computer uploads HEAD at once, but waits before it takes files for deleted.
constexpr Duration kRemoteCheckoutLag = std::chrono::seconds(30);

}  // namespace

ItemPtr GitActivity::repository_in(Key folder) const {
  ItemPtr repository = tree_.at(deleting_, {folder, ".git"});
  const ItemPtr head = repository ? tree_.at(deleting_, {repository->key, "HEAD"}) : nullptr;
  return head && head->synced && tree_.path(deleting_, *head) ? repository : nullptr;
}

bool GitActivity::has_packs(const Item& repository) const {
  const ItemPtr objects = tree_.at(deleting_, {repository.key, "objects"});
  const ItemPtr packs = objects ? tree_.at(deleting_, {objects->key, "pack"}) : nullptr;
  return packs && tree_.has_children(deleting_, packs->key);
}

// A switch writes HEAD, and a merge, rebase or reset ORIG_HEAD. A commit writes neither.
bool GitActivity::note(const Item& item) {
  if (item.kind != Kind::file || !has_side(deleting_, item)) return false;
  const Place& place = place_on(deleting_, item);
  if (place.name != "HEAD" && place.name != "ORIG_HEAD") return false;
  if (item.synced && (deleting_ == Side::local ? item.local->stamp.attributes == item.synced->local_attributes
                                               : item.remote->attributes == item.synced->remote_attributes)) {
    return false;
  }
  const ItemPtr folder = tree_.get(place.parent);
  const ItemPtr repository =
      folder && has_side(deleting_, *folder) ? repository_in(place_on(deleting_, *folder).parent) : nullptr;
  return repository && repository->key == place.parent && checkouts_.insert_or_assign(place.parent, clock_.now()).second;
}

void GitActivity::end_checkouts() {
  std::erase_if(checkouts_, [&](const auto& checkout) {
    return deleting_ == Side::local || checkout.second + kRemoteCheckoutLag < clock_.now();
  });
}

bool GitActivity::explains(const Item& deleted) const {
  if (has_side(deleting_, deleted)) return false;
  auto folders = tree_.ancestors(deleting_ == Side::local ? Side::remote : Side::local, deleted);
  if (!folders) return false;
  folders->push_back(tree_.get(kRoot));
  Key below = deleted.key;
  for (const ItemPtr& folder : *folders) {
    if (const ItemPtr repository = repository_in(folder->key)) {
      return repository->key == below ? has_packs(*repository) : checkouts_.contains(repository->key);
    }
    below = folder->key;
  }
  return false;
}

}  // namespace gabion::sync
