#include "client/sync/app/commands/folder_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/display.h"
#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "client/sync/file_path.h"
#include "client/sync/mount/conversion.h"
#include "client/sync/names.h"
#include "client/sync/platform/marker.h"
#include "client/sync/state/database.h"

namespace gabion::sync::app {
namespace {

// It has the disk's name, a line break, and the cursor or kHasLeftOutFiles.
constexpr std::string_view kLastSyncFile = ".gabion/last-sync";
constexpr const char* kHasLeftOutFiles = "left out";

bool has_left_out_files(Store& store) {
  constexpr std::size_t kItemsAtOnce = 1000;
  for (auto items = store.all(0, kItemsAtOnce); !items.empty(); items = store.all(items.back()->key, kItemsAtOnce)) {
    if (std::ranges::any_of(items, [](const ItemPtr& item) { return item->local && sync::is_left_out(*item); })) return true;
  }
  return false;
}

struct LastSync {
  std::string path, position;
};

// The notes of the same disk that describe the folder's files: the nearest one at or above it, and all below it.
std::vector<LastSync> find_last_syncs(const FolderSettings& folder) {
  namespace fs = std::filesystem;
  std::vector<LastSync> notes;
  const auto read_note_in = [&](const fs::path& directory) {
    const std::string path = join_path(path_text(directory), kLastSyncFile);
    const auto note = read_whole_file(path, 4 * KiB, path);
    const std::size_t name_end = note ? note->find('\n') : std::string::npos;
    // A share has its disk's name and a suffix.
    const auto disk_of = [](const std::string& disk) { return disk.substr(0, disk.find("--")); };
    if (name_end == std::string::npos || disk_of(note->substr(0, name_end)) != disk_of(folder.disk)) return;
    notes.push_back({path, note->substr(name_end + 1)});
  };
  const fs::path top = file_path(folder.path);
  std::error_code error;
  if (fs::is_empty(top, error) || error) return notes;
  for (fs::path above = top; notes.empty(); above = above.parent_path()) {
    read_note_in(above);
    if (!above.has_relative_path()) break;
  }
  for (fs::recursive_directory_iterator entry(top, fs::directory_options::skip_permission_denied, error), end;
       !error && entry != end; entry.increment(error)) {
    if (entry->path().filename() != kPrivateFolder) continue;
    entry.disable_recursion_pending();
    if (entry.depth() != 0) read_note_in(entry->path().parent_path());
  }
  return notes;
}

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

void note_last_sync(const Profile& profile, const FolderSettings& folder) {
  const auto store = open_database(profile.directory_of(folder) + "/state.db");
  std::error_code error;
  if (!store || std::filesystem::is_empty(file_path(folder.path), error) || error) return;
  const std::string position = has_left_out_files(**store) ? kHasLeftOutFiles : (*store)->setting(Setting::cursor);
  if (position.empty()) return;
  std::filesystem::create_directory(file_path(join_path(folder.path, kPrivateFolder)), error);  // an on-demand folder has none
  const Result<> written = replace_whole_file(join_path(folder.path, kLastSyncFile), folder.disk + "\n" + position);
  if (!written) print_error(written.error().message);
}

Result<> check_nothing_left_out(const FolderSettings& folder, const remote::Server& server) {
  const std::vector<LastSync> notes = find_last_syncs(folder);
  for (const LastSync& note : notes) {
    if (note.position != kHasLeftOutFiles) {
      TRY(const bool is_left_out, account_at(server).has_seen_left_out(folder.disk, note.position));
      if (!is_left_out) continue;
    }
    return Error(Errc::invalid,
                 fmt::format("The disk was restored to an earlier time, and {} has later changes that must not come back. "
                             "Sync the disk into a new, empty folder, and copy over what you want to keep. To upload them all "
                             "the same, first delete {}",
                             folder.path, note.path));
  }
  std::error_code ignored;
  for (const LastSync& note : notes) {
    if (note.path.starts_with(folder.path + "/")) std::filesystem::remove(file_path(note.path), ignored);
  }
  return {};
}

Result<> check_repair(const Profile& profile, const FolderSettings& folder, const remote::Server& server) {
  const auto marker = read_marker(folder.path);
  if ((marker && *marker == folder.id) || folder.is_on_demand() || has_on_demand_state(profile, folder)) return {};
  const auto response = ask(profile, {Request::Command::cursor, folder.id});
  const std::string cursor = response ? text_of(*response, "cursor") : "";
  if (cursor.empty()) return {};
  TRY(const bool is_left_out, account_at(server).has_seen_left_out(folder.disk, cursor));
  if (!is_left_out) return {};
  return Error(Errc::invalid,
               fmt::format("The disk was restored to an earlier time, and {0} has later changes that must not come back. "
                           "Run \"gabion-sync remove {0}\", and sync the disk into a new, empty folder.",
                           folder.path));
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
