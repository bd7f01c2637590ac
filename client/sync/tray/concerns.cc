#include "client/sync/tray/concerns.h"

#include <utility>
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

// A server that restarts or a network that changes is not worth a notification.
constexpr std::int64_t kOutagePatienceUs = 60'000'000;

std::map<std::string, Concern> concerns_in(const SyncState& state) {
  std::map<std::string, Concern> concerns;
  const std::string details = tr("Open Gabion Sync for the cause.", "打开 Gabion 同步查看原因。");
  for (const FolderState& folder : state.folders) {
    const std::string name = short_path(folder.path);
    if (folder.held() > 0) {
      concerns["held " + folder.path] = {tr("Many files of {} were deleted", "{} 中有大量文件被删除", name),
                                         tr("The other copies are kept until you decide.", "在您确认之前，另一端的文件会保留。"),
                                         Tab::deletions};
    }
    if (folder.conflicts.count > 0) {
      concerns["conflicts " + folder.path] = {tr("Conflicting changes in {}", "{} 中出现冲突", name),
                                              tr("Both versions were kept.", "两个版本均已保留。"), Tab::conflicts, 0,
                                              folder.conflicts.count};
    }
    if (folder.failures.count > 0) {
      concerns["failures " + folder.path] = {tr("Some files of {} cannot be synced", "{} 中部分文件无法同步", name), details,
                                             Tab::problems, kOutagePatienceUs};
    }
    if (folder.state == "stopped") {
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
  std::erase_if(known_, [&](const auto& entry) {
    const bool is_over = !concerns.contains(entry.first);
    if (is_over && entry.second.told_amount > 0) news.ended.push_back(entry.first);
    return is_over;
  });
  for (const auto& [id, concern] : concerns) {
    Known& known = known_.try_emplace(id, Known{monotonic_us, 0}).first->second;
    if (monotonic_us - known.since_us < concern.patience_us) continue;
    if (std::exchange(known.told_amount, concern.amount) < concern.amount) news.raised.emplace(id, concern);
  }
  return news;
}

}  // namespace gabion::sync::tray
