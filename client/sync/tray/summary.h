// What the menu and the status window say about a state. For the main thread.
#pragma once

#include <string>
#include <vector>

#include "client/sync/tray/answers.h"

namespace gabion::sync::tray {

struct ListRow {
  std::string title;
  std::string detail;
  std::string folder;  // to open when the row is chosen
  bool operator==(const ListRow&) const = default;
};

const char* icon_of(const SyncState& state);
std::string headline_of(const std::string& state);
// Empty unless something remains to be synced.
std::string progress_of(const SyncState& state);

// What the one button for pausing does now.
enum class Toggle { pause, resume, start };
Toggle toggle_of(const SyncState& state);
std::string label_of(Toggle toggle);

std::uint64_t count_of(const SyncState& state, FileNotes FolderState::* list);
std::uint64_t held_in(const SyncState& state);

std::vector<ListRow> folder_rows(const SyncState& state);
// The newest first.
std::vector<ListRow> recent_rows(const SyncState& state);
std::vector<ListRow> note_rows(const FolderState& folder, const FileNotes& notes);
std::vector<ListRow> note_rows(const SyncState& state, FileNotes FolderState::* list);

}  // namespace gabion::sync::tray
