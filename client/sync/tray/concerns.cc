#include "client/sync/tray/concerns.h"

#include <set>
#include <utility>
#include "client/sync/tray/summary.h"
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

// A server that restarts or a network that changes is not worth a notification.
constexpr std::int64_t kOutagePatienceUs = 60'000'000;

std::string conflicts_id(const FolderState& folder) { return "conflicts " + folder.path; }
std::string full_id(const FolderState& folder) { return "full " + folder.path; }
std::string withheld_id(const FolderState& folder) { return "withheld " + folder.path; }

// The concerns that neither begin nor end now. A folder's lists are empty for a moment when it is paused or started, and that of
// withheld items grows file by file during a sync. Downloads do not lack room while they are tried again.
std::set<std::string> unsettled_in(const SyncState& state) {
  std::set<std::string> ids;
  for (const FolderState& folder : state.folders) {
    if (folder.state == "paused" || folder.state == "scanning") ids.insert(conflicts_id(folder));
    const bool is_at_rest =
        folder.state == "idle" || folder.state == "waiting" || folder.state == "failed" || folder.state == "held";
    if (!state.running || !is_at_rest) ids.insert({withheld_id(folder), full_id(folder)});
  }
  return ids;
}

std::map<std::string, Concern> concerns_in(const SyncState& state) {
  std::map<std::string, Concern> concerns;
  const std::string details = tr("Open Gabion Sync for the cause.", "打开 Gabion 同步查看原因。");
  for (const FolderState& folder : state.folders) {
    const std::string name = short_path(folder.path);
    if (folder.held() > 0) {
      const std::string title = folder.holds_older_versions
                                    ? tr("Files of {} were replaced by older versions", "{} 中有文件被旧版本替换", name)
                                    : tr("Many files of {} were deleted", "{} 中有大量文件被删除", name);
      concerns["held " + folder.path] = {
          title, tr("The other copies are kept until you decide.", "在您确认之前，另一端的文件会保留。"), Tab::deletions};
    }
    if (folder.withheld.count > 0) {
      concerns[withheld_id(folder)] = {tr("Files in {} need your decision", "{} 中有文件需要您决定", name),
                                       tr("They stay on this computer until you decide.", "在您决定之前，这些文件只保留在本机。"),
                                       Tab::withheld, 0, folder.withheld.count};
    }
    if (folder.conflicts.count > 0) {
      concerns[conflicts_id(folder)] = {tr("Conflicting changes in {}", "{} 中出现冲突", name),
                                        tr("Both versions were kept.", "两个版本均已保留。"), Tab::conflicts, 0,
                                        folder.conflicts.count};
    }
    if (folder.missing_bytes > 0) {
      concerns[full_id(folder)] = {tr("There is no more room for {}", "{} 的空间不足", name),
                                   tr("Open Gabion Sync to choose fewer subfolders.", "打开 Gabion 同步，减少所选的子文件夹。"),
                                   Tab::problems};
    } else if (folder.failures.count > 0) {
      concerns["failures " + folder.path] = {tr("Some files of {} cannot be synced", "{} 中部分文件无法同步", name), details,
                                             Tab::problems, kOutagePatienceUs};
    }
    if (!folder.account.empty()) {
      concerns["account " + folder.account] = {
          account_text(folder),
          tr("Your work stays on this computer and is uploaded later. Contact the operator of the service.",
             "您的更改会保留在本机，稍后上传。请联系服务的运维人员。"),
          Tab::problems};
    } else if (folder.obstacle == Obstacle::no_access) {
      concerns["no access " + folder.path] = {tr("You no longer have access to {}", "您已无法访问 {}", one_line(folder.label)),
                                              tr("Syncing resumes if your access returns.", "恢复访问后将继续同步。")};
    } else if (folder.state == "stopped") {
      concerns["stopped " + folder.path] = {tr("The sync of {} has stopped", "{} 的同步已中断", name), details, Tab::recent,
                                            kOutagePatienceUs};
    }
  }
  return concerns;
}

}  // namespace

Concerns::News Concerns::update(const SyncState& state, std::int64_t monotonic_us) {
  News news;
  if (state.state.empty()) return news;
  const std::map<std::string, Concern> concerns = concerns_in(state);
  const std::set<std::string> unsettled = unsettled_in(state);
  std::erase_if(known_, [&](const auto& entry) {
    const bool is_over = !concerns.contains(entry.first) && !unsettled.contains(entry.first);
    if (is_over && entry.second.told_amount > 0) news.ended.push_back(entry.first);
    return is_over;
  });
  for (const auto& [id, concern] : concerns) {
    if (unsettled.contains(id)) continue;
    Known& known = known_.try_emplace(id, Known{monotonic_us, 0}).first->second;
    if (monotonic_us - known.since_us < concern.patience_us) continue;
    if (std::exchange(known.told_amount, concern.amount) < concern.amount) news.raised.emplace(id, concern);
  }
  return news;
}

}  // namespace gabion::sync::tray
