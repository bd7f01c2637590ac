#include "client/sync/app/commands/folder_changes.h"

#include <fmt/format.h>

#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/display.h"
#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "client/sync/mount/conversion.h"
#include "client/sync/names.h"
#include "client/sync/state/database.h"

namespace gabion::sync::app {
namespace {

struct UnsentFiles {
  std::uint64_t count = 0;
  std::string first;
};

// `key` is 0 for a folder that the last sync has not seen.
Result<> find_unsent(Store& store, Files& files, const Seen& folder, Key key, UnsentFiles& unsent) {
  TRY(const std::vector<Entry> entries, files.list(folder, key));
  for (const Entry& entry : entries) {
    const ItemPtr item = store.at(Side::local, {key, entry.name});
    const std::string path = join_path(folder.path, entry.name);
    if (entry.kind == Kind::other || (item && item->kind == Kind::other)) continue;
    if (entry.kind == Kind::folder) {
      TRY_OK(find_unsent(store, files, {path, entry.kind, entry.stamp}, item ? item->key : 0, unsent));
      continue;
    }
    const bool is_sent = item && item->synced && item->local->stamp == entry.stamp && item->local->digest == item->synced->digest;
    if (!is_sent && unsent.count++ == 0) unsent.first = path;
  }
  return {};
}

}  // namespace

Result<> check_same_disk(const Profile& profile, const FolderSettings& folder, const remote::Server& server) {
  TRY(const auto response, ask(profile, {Request::Command::cursor, folder.id}));
  const std::string cursor = text_of(response, "cursor");
  if (cursor.empty()) return {};  // the engine lists the disk and merges, which deletes nothing
  TRY(const FeedPage page, account_at(server).changes(folder.disk, cursor));
  if (page.refusal != FeedPage::Refusal::foreign || page.restore) return {};
  return Error(Errc::invalid,
               fmt::format("{} is synced with {}, and {} has another disk of that name, or an older copy. Remove it first "
                           "to merge it with that one.",
                           folder.path, folder.url(), server.origin));
}

bool has_on_demand_state(const Profile& profile, const FolderSettings& folder) {
  if constexpr (!kIsWindows) return !folder.id.empty() && mount::has_volume(profile.directory_of(folder));
  return false;
}

// The folder's thread converts it before it answers.
Result<> await_conversion(const Profile& profile, const FolderSettings& before) {
  const Response response = ask(profile, {Request::Command::why, before.id});
  if (response) return {};
  if (response.error().code != Errc::conflict) {
    return Error(response.error().code, response.error().message + " The conversion goes on: see \"gabion-sync status\".");
  }
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    const auto folder = std::ranges::find(settings.folders, before.id, &FolderSettings::id);
    if (folder == settings.folders.end()) return {};
    folder->cache_bytes = before.cache_bytes;
    folder->flow = before.flow;
    return {};
  }));
  return response.error();
}

std::string describe_left_files(const Profile& profile, const FolderSettings& folder) {
  const auto store = open_database(profile.directory_of(folder) + "/state.db");
  const auto files = make_local_files({folder.path, folder.id, {}}, real_clock());
  UnsentFiles unsent;
  if (!store || !files->check_root() || !find_unsent(**store, *files, {"", Kind::folder, {}}, kRoot, unsent)) {
    return "No file is deleted. The server may lack the latest changes.";
  }
  if (unsent.count == 0) return "Its files stay, here and on the server.";
  return fmt::format(
      "Its files stay here. The server lacks the changes of {}, such as \"{}\". To upload them, add the folder again.",
      counted(unsent.count, "file"), unsent.first);
}

}  // namespace gabion::sync::app
