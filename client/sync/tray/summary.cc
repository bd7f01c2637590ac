#include "client/sync/tray/summary.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

std::string time_left_text(std::uint64_t seconds) {
  if (seconds < 60) return tr("{} s", "{} 秒", seconds);
  if (seconds < 3600) return tr("{} min", "{} 分钟", seconds / 60);
  return tr("{} h {} min", "{} 小时 {} 分钟", seconds / 3600, seconds / 60 % 60);
}

std::string event_text(const std::string& what) {
  if (what == "uploaded") return tr("Uploaded", "已上传");
  if (what == "downloaded") return tr("Downloaded", "已下载");
  if (what == "moved_remotely") return tr("Moved on the server", "已在服务器上移动");
  if (what == "moved_locally") return tr("Moved on this computer", "已在本机移动");
  if (what == "deleted_remotely") return tr("Deleted on the server", "已从服务器删除");
  if (what == "deleted_locally") return tr("Deleted on this computer", "已从本机删除");
  return what == "conflict" ? tr("Conflict copy", "冲突副本") : what;
}

// The state of some folders together.
struct Overview {
  std::string state;
  bool has_failures = false;
  bool has_older_versions = false;
  bool is_drive_full = false;
  bool is_up_to_date = true;

  void add(const FolderState& folder) {
    static constexpr std::array<std::string_view, 9> kByUrgency = {"stopped", "held", "failed",  "scanning", "syncing",
                                                                   "paused",  "off",  "waiting", "idle"};
    if (state.empty() || std::ranges::find(kByUrgency, folder.state) < std::ranges::find(kByUrgency, state)) state = folder.state;
    has_failures |= folder.failures.count > 0;
    has_older_versions |= folder.holds_older_versions;
    is_drive_full |= folder.missing_bytes > 0;
    is_up_to_date &= folder.is_up_to_date;
  }
  bool needs_user() const { return state == "held" || state == "failed"; }
};

bool is_halted(const FolderState& folder) { return folder.state == "stopped" || folder.state == "paused"; }

// Whether some folders are stopped or paused while others are being synced.
bool is_partly_halted(const SyncState& state) {
  return state.running && std::ranges::any_of(state.folders, is_halted) && !std::ranges::all_of(state.folders, is_halted);
}

// Of the folders that are being synced, or of all if none is.
Overview overview_of(const SyncState& state) {
  Overview overview{state.folders.empty() ? state.state : ""};
  const bool skips_halted = is_partly_halted(state);
  for (const FolderState& folder : state.folders) {
    if (!skips_halted || !is_halted(folder)) overview.add(folder);
  }
  return overview;
}

std::string halted_text(const SyncState& state) {
  const auto stopped = std::ranges::count(state.folders, "stopped", &FolderState::state);
  if (stopped > 0) return tr("{} of {} folders stopped", "{1} 个文件夹中有 {0} 个已中断", stopped, state.folders.size());
  return tr("{} of {} folders paused", "{1} 个文件夹中有 {0} 个已暂停", std::ranges::count_if(state.folders, is_halted),
            state.folders.size());
}

std::string state_text(const Overview& overview) {
  const auto& [state, has_failures, has_older_versions, is_drive_full, is_up_to_date] = overview;
  if (state == "idle" && !is_up_to_date) return tr("Some files are not synced", "部分文件未同步");
  if (state == "failed" && is_drive_full) return tr("This computer is full", "本机空间已满");
  if (state == "idle") return tr("Up to date", "已同步");
  if (state == "scanning") return tr("Looking for changes", "正在检查更改");
  if (state == "syncing") return tr("Syncing", "正在同步");
  if (state == "paused") return tr("Paused", "已暂停");
  if (state == "waiting") return tr("Waiting to sync some files", "部分文件等待同步");
  if (state == "held" && has_older_versions) return tr("Changes need your approval", "更改需要您确认");
  if (state == "held") return tr("Deletions need your approval", "删除操作需要您确认");
  if (state == "failed" && !has_failures) return tr("Files need your decision", "有文件需要您决定");
  if (state == "failed") return tr("Some files could not be synced", "部分文件无法同步");
  if (state == "stopped") return tr("Sync has stopped", "同步已中断");
  if (state == "off") return tr("Sync is not running", "同步未运行");
  if (state == "empty") return tr("No folder is synced yet", "尚未添加同步文件夹");
  return tr("The status is unknown", "状态未知");
}

std::string cause_text(const std::string& cause) {
  if (cause == "moved_away")
    return tr("It or its folder was moved out of what this folder syncs.", "它或其所在的文件夹已被移出同步范围。");
  if (cause == "vanished") return tr("It was deleted on the server, or moved elsewhere.", "它已在服务器上被删除或移到别处。");
  if (cause == "forbidden") return tr("You were not allowed to write here.", "您当时没有此处的写入权限。");
  if (cause == "left_out") return tr("A restore of the disk left this version out.", "网盘恢复时未包含此版本。");
  if (cause == "unignored")
    return tr("It was ignored until its rule or its folder changed.", "它原先被忽略，但忽略规则或所在的文件夹已更改。");
  return tr("An earlier sync kept it on this computer.", "之前的同步将它保留在本机。");
}

// A row opens the file's folder and never the file, which may be a program that somebody else has put there.
ListRow file_row(const FolderState& folder, const std::string& path, const std::string& detail) {
  const std::string full = folder.path + "/" + path_on_drive(path);
  const std::string parent = full.substr(0, full.rfind('/'));
  return {one_line(path.substr(path.rfind('/') + 1)), (detail.empty() ? "" : one_line(detail) + " · ") + short_path(parent),
          parent};
}

ListRow note_row(const FolderState& folder, const FileNote& note) {
  if (note.cause.empty()) return file_row(folder, note.path, note.reason);
  ListRow row = file_row(folder, note.path, cause_text(note.cause));
  row.withheld_path = folder.path + "/" + path_on_drive(note.path);
  return row;
}

std::vector<ListRow> joined(std::vector<ListRow> first, std::vector<ListRow> second) {
  std::ranges::move(second, std::back_inserter(first));
  return first;
}

// A folder whose account is the most urgent thing to report, or null.
const FolderState* restricted_folder(const SyncState& state) {
  if (state.state != "idle" && state.state != "waiting" && state.state != "stopped") return nullptr;
  const auto found = std::ranges::find_if(
      state.folders, [&](const FolderState& folder) { return folder.state == state.state && !folder.account.empty(); });
  return found == state.folders.end() ? nullptr : &*found;
}

}  // namespace

std::string account_text(const FolderState& folder) {
  return folder.account == "suspended" ? tr("The account is suspended", "账户已停用")
                                       : tr("The account is read-only", "账户为只读状态");
}

const char* icon_of(const SyncState& state) {
  const Overview overview = overview_of(state);
  const std::string& name = overview.state;
  // The end of a share is not a fault that the user could repair.
  const bool has_fault = std::ranges::any_of(state.folders, [](const FolderState& folder) {
    return folder.state == "stopped" && folder.obstacle != Obstacle::no_access;
  });
  if (has_fault || restricted_folder(state) != nullptr) return "gabion-sync-attention";
  if (name == "scanning" || name == "syncing" || name == "waiting") return "gabion-sync-syncing";
  if (name == "paused" || name == "off" || name == "empty") return "gabion-sync-paused";
  return name == "idle" && overview.is_up_to_date ? "gabion-sync-idle" : "gabion-sync-attention";
}

std::string headline_of(const SyncState& state) {
  if (const FolderState* const folder = restricted_folder(state)) return account_text(*folder);
  const Overview overview = overview_of(state);
  return is_partly_halted(state) && !overview.needs_user() ? halted_text(state) : state_text(overview);
}

std::string message_of(const FolderState& folder) {
  if (folder.obstacle == Obstacle::signed_out) return tr("You are signed out. Sign in again.", "您已退出登录，请重新登录。");
  if (folder.obstacle == Obstacle::certificate) return tr("The server's certificate is not trusted.", "服务器的证书不受信任。");
  if (folder.obstacle == Obstacle::no_access) {
    return tr(
        "It was deleted, is no longer shared with you, or a policy forbids access, for example from this network. "
        "Syncing resumes if your access returns.",
        "它已被删除、不再与您共享，或有策略禁止访问（例如禁止从当前网络访问）。恢复访问后将继续同步。");
  }
  if (folder.state == "failed" && folder.missing_bytes > 0) {
    return tr("{} cannot be downloaded, as this computer is full. Choose fewer subfolders, or free some space.",
              "本机空间已满，还有 {} 无法下载。请减少所选的子文件夹，或释放一些空间。", size_text(folder.missing_bytes));
  }
  // The client's own sentences are in English, and say more only where they name a cause.
  if (folder.state == "stopped" || !prefers_chinese()) return one_line(folder.message);
  Overview overview;
  overview.add(folder);
  return state_text(overview);
}

std::string unsent_warning(const FolderState& folder) {
  if (folder.state != "stopped") return "";
  return tr("Changes made in {} while it is stopped are not on the server. They exist only on this computer.",
            "同步中断期间在 {} 中所做的更改不在服务器上，只存在于本机。", short_path(folder.path));
}

std::string progress_of(const SyncState& state) {
  const auto is_syncing = [](const FolderState& folder) { return folder.state == "syncing"; };
  if (state.remaining_items == 0 || std::ranges::none_of(state.folders, is_syncing)) {
    if (!is_partly_halted(state)) return "";
    const Overview others = overview_of(state);
    return others.needs_user() ? halted_text(state) : tr("Other folders: {}", "其他文件夹：{}", state_text(others));
  }
  std::string text = tr("{} {} left", "剩余 {0} 项", state.remaining_items, state.remaining_items == 1 ? "item" : "items");
  if (state.remaining_bytes > 0) text += " · " + size_text(state.remaining_bytes);
  if (state.bytes_per_second > 0) text += " · " + size_text(state.bytes_per_second) + "/s";
  if (state.seconds_left > 0) text += " · " + time_left_text(state.seconds_left);
  return text;
}

Toggle toggle_of(const SyncState& state) {
  if (!state.running) return Toggle::start;
  const bool is_paused = std::ranges::all_of(state.folders, [](const FolderState& folder) { return folder.state == "paused"; });
  return is_paused ? Toggle::resume : Toggle::pause;
}

std::string label_of(Toggle toggle) {
  if (toggle == Toggle::start) return tr("Start syncing", "开始同步");
  return toggle == Toggle::pause ? tr("Pause", "暂停") : tr("Resume", "继续");
}

bool can_retry(const SyncState& state) {
  return state.running && std::ranges::any_of(state.folders, [](const FolderState& folder) {
           return folder.state == "stopped" || (folder.state != "paused" && folder.failures.count + folder.waiting.count > 0);
         });
}

bool is_signed_out(const SyncState& state) {
  return std::ranges::count(state.folders, Obstacle::signed_out, &FolderState::obstacle) > 0;
}

std::vector<std::string> withheld_paths(const SyncState& state) {
  std::vector<std::string> paths;
  for (ListRow& row : note_rows(state, &FolderState::withheld)) {
    if (!row.withheld_path.empty()) paths.push_back(std::move(row.withheld_path));
  }
  return paths;
}

std::uint64_t count_of(const SyncState& state, FileNotes FolderState::* list) {
  std::uint64_t count = 0;
  for (const FolderState& folder : state.folders) count += (folder.*list).count;
  return count;
}

std::uint64_t held_in(const SyncState& state) {
  return count_of(state, &FolderState::held_on_server) + count_of(state, &FolderState::held_locally);
}

std::uint64_t problems_in(const SyncState& state) {
  return count_of(state, &FolderState::failures) + count_of(state, &FolderState::waiting) +
         count_of(state, &FolderState::unsyncable);
}

bool holds_older_versions(const SyncState& state) {
  return std::ranges::any_of(state.folders, &FolderState::holds_older_versions);
}

Tab first_tab(const SyncState& state) {
  if (held_in(state) > 0) return Tab::deletions;
  return count_of(state, &FolderState::withheld) > 0 ? Tab::withheld : Tab::recent;
}

std::vector<ListRow> folder_rows(const SyncState& state) {
  std::vector<ListRow> rows;
  rows.reserve(state.folders.size());
  for (const FolderState& folder : state.folders) {
    std::string detail = short_path(folder.path) + "\n" + message_of(folder);
    if (const std::string unsent = unsent_warning(folder); !unsent.empty()) detail += "\n" + unsent;
    for (const std::string& warning : folder.warnings) detail += "\n" + one_line(warning);
    rows.push_back({one_line(folder.label), std::move(detail), folder.path});
  }
  return rows;
}

std::vector<ListRow> recent_rows(const SyncState& state) {
  std::vector<std::pair<const RecentFile*, const FolderState*>> events;
  for (const FolderState& folder : state.folders) {
    for (const RecentFile& event : folder.recent) events.emplace_back(&event, &folder);
  }
  // Events of the same instant keep the order of their folder's list.
  std::ranges::sort(events, [](const auto& a, const auto& b) {
    return a.first->time != b.first->time ? a.first->time > b.first->time : std::less<>()(a.first, b.first);
  });
  std::vector<ListRow> rows;
  rows.reserve(events.size());
  for (const auto& [event, folder] : events) {
    rows.push_back(file_row(*folder, event->path, event_text(event->what) + " · " + local_time_text(event->time)));
  }
  return rows;
}

std::vector<ListRow> note_rows(const FolderState& folder, const FileNotes& notes) {
  std::vector<ListRow> rows;
  rows.reserve(notes.first.size() + 1);
  for (const FileNote& note : notes.first) rows.push_back(note_row(folder, note));
  if (notes.count > rows.size()) {
    rows.push_back({tr("and {} more", "还有 {} 项", notes.count - rows.size()), short_path(folder.path), folder.path});
  }
  return rows;
}

std::vector<ListRow> note_rows(const SyncState& state, FileNotes FolderState::* list) {
  std::vector<ListRow> rows;
  for (const FolderState& folder : state.folders) std::ranges::move(note_rows(folder, folder.*list), std::back_inserter(rows));
  return rows;
}

std::string deletion_question(const FolderState& folder) {
  std::string text;
  if (folder.holds_older_versions) {
    text = tr("{} items in {} were replaced by older versions or deleted. Do the same on the server? ",
              "{1} 中有 {0} 项已被旧版本替换或删除。是否也在服务器上应用这些更改？", folder.held_on_server.count,
              short_path(folder.path));
  } else if (folder.held_on_server.count > 0) {
    text = tr("{} items were deleted from {}. Delete them on the server too? ", "{1} 中有 {0} 项已被删除。是否也从服务器删除？",
              folder.held_on_server.count, short_path(folder.path));
  }
  if (folder.held_locally.count > 0) {
    text += tr("{} items were deleted on the server. Delete them from {} too? ", "服务器上有 {} 项已被删除。是否也从 {} 删除？",
               folder.held_locally.count, short_path(folder.path));
  }
  return text + tr("Deleted files go to the trash.", "删除的文件会移入回收站。");
}

std::vector<ListRow> held_rows(const FolderState& folder) {
  return joined(note_rows(folder, folder.held_on_server), note_rows(folder, folder.held_locally));
}

TabContents contents_of(const SyncState& state, Tab tab) {
  const auto contents = [](const std::string& title, std::uint64_t count, std::vector<ListRow> rows,
                           const std::string& if_empty) {
    return TabContents{count == 0 ? title : fmt::format("{} ({})", title, count), rows.empty() ? if_empty : "", std::move(rows)};
  };
  if (tab == Tab::recent)
    return contents(tr("Recent files", "最近的文件"), 0, recent_rows(state),
                    tr("Nothing has been synced yet.", "还没有同步过文件。"));
  if (tab == Tab::problems) {
    std::vector<ListRow> rows;
    for (const FolderState& folder : state.folders) {
      if (folder.state == "stopped") rows.push_back({one_line(folder.label), unsent_warning(folder), folder.path});
    }
    for (const auto list : {&FolderState::failures, &FolderState::waiting, &FolderState::unsyncable})
      rows = joined(std::move(rows), note_rows(state, list));
    return contents(tr("Not synced", "未同步"), problems_in(state), std::move(rows),
                    tr("No file has a problem.", "没有出现问题的文件。"));
  }
  if (tab == Tab::withheld) {
    TabContents withheld =
        contents(tr("To decide", "待决定"), count_of(state, &FolderState::withheld), note_rows(state, &FolderState::withheld),
                 tr("No file needs your decision.", "没有需要您决定的文件。"));
    if (withheld.rows.empty()) return withheld;
    withheld.note =
        tr("These items stay on this computer until you decide. Choose one to upload it where it is, or to show it in its "
           "folder, where you can move or delete it.",
           "在您决定之前，这些项目只保留在本机。请选择一项上传到当前位置，或在文件夹中显示后将其移动或删除。");
    return withheld;
  }
  if (tab == Tab::deletions) {
    std::vector<ListRow> rows;
    for (const FolderState& folder : state.folders) rows = joined(std::move(rows), held_rows(folder));
    return contents(holds_older_versions(state) ? tr("Changes", "待确认的更改") : tr("Deletions", "待确认的删除"), held_in(state),
                    std::move(rows), tr("No deletion needs your approval.", "没有需要确认的删除操作。"));
  }
  TabContents conflicts = contents(tr("Conflicts", "冲突"), count_of(state, &FolderState::conflicts),
                                   note_rows(state, &FolderState::conflicts), tr("There are no conflicts.", "没有冲突。"));
  if (conflicts.rows.empty()) return conflicts;
  conflicts.note =
      tr("These files were changed in two places, so both versions were kept. Compare each copy with the "
         "original, then delete or rename the copy.",
         "这些文件在两处同时被修改，两个版本均已保留。请将副本与原文件比较，然后删除或重命名副本。");
  return conflicts;
}

std::string label_of(const DiskChoice& disk) {
  std::string label = one_line(disk.label);
  if (disk.is_read_only) label += tr(" (read-only)", "（只读）");
  return label;
}

// Never the title alone, which could be the name of a folder that the user does not mean to upload.
std::string folder_name_for(const DiskChoice& disk, const std::function<bool(const std::string&)>& exists) {
  std::string base = "Gabion-" + one_line(disk.is_home ? disk.url.substr(disk.url.rfind('/') + 1) : disk.label);
  std::ranges::replace(base, '/', '-');
  std::string name = path_on_drive(base);
  for (int number = 2; exists(name); ++number) name = path_on_drive(fmt::format("{} {}", base, number));
  return name;
}

// The last line, as warnings may precede it.
std::string error_in(std::string printed) {
  constexpr std::string_view kErrorPrefix = "gabion-sync: ";
  while (printed.ends_with('\n')) printed.pop_back();
  printed.erase(0, printed.rfind('\n') + 1);
  if (printed.starts_with(kErrorPrefix)) printed.erase(0, kErrorPrefix.size());
  return printed.empty() ? tr("gabion-sync ended unexpectedly.", "gabion-sync 意外退出。") : printed;
}

}  // namespace gabion::sync::tray
