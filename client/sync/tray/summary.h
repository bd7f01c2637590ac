// What the menu and the status window say about a state. For the main thread.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <vector>

#include "client/sync/tray/actions.h"
#include "client/sync/tray/answers.h"

namespace gabion::sync::tray {

struct ListRow {
  std::string title;
  std::string detail;
  std::string folder;              // to open when the row is chosen
  std::string withheld_path = {};  // if the user can upload the item
  bool operator==(const ListRow&) const = default;
};

const char* icon_of(const SyncState& state);
std::string headline_of(const SyncState& state);
// What remains to be synced, and how the other folders are if the headline is about some. May be empty.
std::string progress_of(const SyncState& state);

// What a folder does, or why it has stopped.
std::string message_of(const FolderState& folder);
// For a stopped folder, whose changes the client does not look for. Otherwise empty.
std::string unsent_warning(const FolderState& folder);
// For a folder whose account is read-only or suspended.
std::string account_text(const FolderState& folder);

// What the one button for pausing does now.
enum class Toggle { pause, resume, start };
Toggle toggle_of(const SyncState& state);
std::string label_of(Toggle toggle);

bool can_retry(const SyncState& state);
bool is_signed_out(const SyncState& state);
// Those that the status lists.
std::vector<std::string> withheld_paths(const SyncState& state);

std::uint64_t count_of(const SyncState& state, FileNotes FolderState::* list);
std::uint64_t held_in(const SyncState& state);
std::uint64_t problems_in(const SyncState& state);
bool holds_older_versions(const SyncState& state);
// The tab that the window opens with.
Tab first_tab(const SyncState& state);

std::vector<ListRow> folder_rows(const SyncState& state);
// The newest first.
std::vector<ListRow> recent_rows(const SyncState& state);
std::vector<ListRow> note_rows(const FolderState& folder, const FileNotes& notes);
std::vector<ListRow> note_rows(const SyncState& state, FileNotes FolderState::* list);
std::vector<ListRow> held_rows(const FolderState& folder);
std::string deletion_question(const FolderState& folder);

inline constexpr std::array kTabs = {Tab::recent, Tab::conflicts, Tab::problems, Tab::withheld, Tab::deletions};
struct TabContents {
  std::string title;
  std::string note;
  std::vector<ListRow> rows;
};
TabContents contents_of(const SyncState& state, Tab tab);

std::string label_of(const DiskChoice& disk);
// A name for a new folder. Titles can repeat, so it is one for which `exists` is false.
std::string folder_name_for(const DiskChoice& disk, const std::function<bool(const std::string&)>& exists);
// The sentence for the user in the standard error of a command that has failed.
std::string error_in(std::string printed);

}  // namespace gabion::sync::tray
