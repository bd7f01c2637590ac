#include "client/sync/engine/observe/disk_lineage.h"

namespace gabion::sync {
namespace {

// Empty for a disk that no restore has created.
std::string restore_id_of(const ListingPage& page) { return page.restores.empty() ? std::string() : page.restores.front(); }

Result<> check_restore_id(Store& store, const std::string& id, bool may_change) {
  if (id == store.setting(Setting::restore_id)) return {};
  if (may_change && !id.empty() && store.note(Note::replaced_disk, id).empty()) return {};
  return Error(Errc::conflict,
               "This folder was synced with a recovered disk, but the server has another one of the same name: it may be the old "
               "server. Ask its operator. To merge the folder with it all the same, run \"gabion-sync remove\" and "
               "\"gabion-sync add\", without --on-demand.");
}

}  // namespace

Result<ListingPage> list_present_disk(Store& store, Feed& feed, const std::string& page) {
  TRY(ListingPage listing, feed.list(page));
  const std::string id = restore_id_of(listing), known = store.setting(Setting::restore_id);
  TRY_OK(check_restore_id(store, id, true));
  if (id == known) return listing;
  if (!known.empty()) store.set_note(Note::replaced_disk, known, "1");
  for (std::size_t i = 1; i < listing.restores.size(); ++i) store.set_note(Note::replaced_disk, listing.restores[i], "1");
  store.set(Setting::restore_id, id);
  return listing;
}

Result<> check_successor(Store& store, Feed& feed, bool has_restore_point) {
  if (store.setting(Setting::restore_id).empty()) return {};
  TRY(const ListingPage listing, feed.list({}));
  return check_restore_id(store, restore_id_of(listing), has_restore_point);
}

}  // namespace gabion::sync
