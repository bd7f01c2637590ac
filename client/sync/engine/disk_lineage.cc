#include "client/sync/engine/disk_lineage.h"

namespace gabion::sync {
namespace {

constexpr const char* kRestoreIdSetting = "restore_id";

std::string replaced_disk_setting(const std::string& id) { return "replaced disk " + id; }

// Empty for a disk that no restore has created.
std::string restore_id_of(const ListingPage& page) { return page.restores.empty() ? std::string() : page.restores.front(); }

Result<> check_restore_id(Store& store, const std::string& id, bool may_change) {
  if (id == store.setting(kRestoreIdSetting)) return {};
  if (may_change && !id.empty() && store.setting(replaced_disk_setting(id)).empty()) return {};
  return Error(Errc::conflict,
               "This folder was synced with a recovered disk, but the server has another one of the same name: it may be the old "
               "server. Ask its operator. To merge the folder with it all the same, run \"gabion-sync remove\" and "
               "\"gabion-sync add\", without --on-demand.");
}

}  // namespace

Result<ListingPage> list_present_disk(Store& store, Feed& feed, const std::string& page) {
  TRY(ListingPage listing, feed.list(page));
  const std::string id = restore_id_of(listing), known = store.setting(kRestoreIdSetting);
  TRY_OK(check_restore_id(store, id, true));
  if (id == known) return listing;
  if (!known.empty()) store.set(replaced_disk_setting(known), "1");
  for (std::size_t i = 1; i < listing.restores.size(); ++i) store.set(replaced_disk_setting(listing.restores[i]), "1");
  store.set(kRestoreIdSetting, id);
  return listing;
}

Result<> check_successor(Store& store, Feed& feed, bool has_restore_point) {
  if (store.setting(kRestoreIdSetting).empty()) return {};
  TRY(const ListingPage listing, feed.list({}));
  return check_restore_id(store, restore_id_of(listing), has_restore_point);
}

}  // namespace gabion::sync
