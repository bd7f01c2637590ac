// What the menu and the status window say about a state. For the main thread.
#pragma once

#include <array>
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
// Empty unless something remains to be synced.
std::string progress_of(const SyncState& state);

// For a folder whose account is read-only or suspended.
std::string account_text(const FolderState& folder);

// What the one button for pausing does now.
enum class Toggle { pause, resume, start };
Toggle toggle_of(const SyncState& state);
std::string label_of(Toggle toggle);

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
// The sentence for the user in the standard error of a command that has failed.
std::string error_in(std::string printed);

}  // namespace gabion::sync::tray
