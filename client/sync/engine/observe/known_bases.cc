#include "client/sync/engine/observe/known_bases.h"

#include <algorithm>

#include "client/sync/names.h"
#include "client/sync/source.h"

namespace gabion::sync {
namespace {

// Two restores of one backup use the same content ids for different versions. One that was sent again has a new id.
template <class Version>
bool is_base_version(const Synced& base, const Version& version) {
  const bool has_digests = !version.digest.empty() && !is_stand_in(version.digest) && !is_stand_in(base.digest);
  const bool has_id = version.content == base.content, has_attributes = version.attributes == base.remote_attributes;
  return has_digests ? version.digest == base.digest && (has_id || has_attributes) : has_id && has_attributes;
}

// The history of a deleted file moves with the nearest folder that still exists. Empty: it is unknown.
std::string history_path(const Tree& tree, ItemPtr item) {
  std::string below;
  for (; item && below.size() <= kPathBytesMax; item = tree.get(item->synced->place.parent)) {
    if (item->key == kRoot || tree.path(Side::remote, *item)) {
      const std::string path = tree.disk_path(*item) + below;
      return path.substr(path.starts_with('/') ? 1 : 0);
    }
    if (!item->synced) break;
    below.insert(0, "/" + item->synced->place.name);
  }
  return {};
}

}  // namespace

Result<bool> KnownBases::advance(const Tree& tree, Feed& feed) {
  constexpr std::size_t kItemsAtOnce = 2000;
  constexpr int kHistoriesAtOnce = 10;
  const std::vector<ItemPtr> items = tree.store().all(examined_, kItemsAtOnce);
  int histories = 0;
  for (const ItemPtr& item : items) {
    if (histories == kHistoriesAtOnce) return false;
    const bool is_file = item->kind == Kind::file;
    bool is_known =
        is_left_out(*item) || (item->synced && item->remote && (!is_file || is_base_version(*item->synced, *item->remote)));
    if (const std::string path = !is_known && is_file && item->synced ? history_path(tree, item) : ""; !path.empty()) {
      ++histories;
      TRY(const std::vector<RemoteNode> versions, feed.history(path));
      is_known = std::ranges::any_of(versions, [&](const RemoteNode& version) {
        return version.id == item->id && !version.deleted && is_base_version(*item->synced, version);
      });
    }
    // Its folders too, so that those which the disk has deleted are not created again.
    ItemPtr next = is_known ? item : nullptr;
    while (next && next->synced && known_.insert(next->key).second) next = tree.get(next->synced->place.parent);
    examined_ = item->key;
  }
  return items.size() < kItemsAtOnce;
}

}  // namespace gabion::sync
