#include "client/sync/tray/notifier.h"

#include <utility>

#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

// A server that restarts or a network that changes is not worth a notification.
constexpr std::int64_t kOutagePatienceUs = std::int64_t{60} * G_USEC_PER_SEC;

}  // namespace

std::map<std::string, Notifier::Concern> Notifier::concerns_in(const SyncState& state) {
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

void Notifier::show(const SyncState& state) {
  if (state.state.empty()) return;
  const std::map<std::string, Concern> concerns = concerns_in(state);
  std::erase_if(known_, [&](const auto& entry) {
    const bool is_over = !concerns.contains(entry.first);
    if (is_over && entry.second.told_amount > 0) g_application_withdraw_notification(application_, entry.first.c_str());
    return is_over;
  });
  const std::int64_t now = g_get_monotonic_time();
  for (const auto& [id, concern] : concerns) {
    Known& known = known_.try_emplace(id, Known{now, 0}).first->second;
    if (now - known.since_us < concern.patience_us) continue;
    if (std::exchange(known.told_amount, concern.amount) >= concern.amount) continue;
    g_autoptr(GNotification) notification = g_notification_new(concern.title.c_str());
    g_autoptr(GIcon) icon = g_themed_icon_new("gabion-sync-attention");
    g_notification_set_body(notification, concern.body.c_str());
    g_notification_set_icon(notification, icon);
    g_notification_set_default_action_and_target(notification, fmt::format("app.{}", kShowAction).c_str(), "i",
                                                 static_cast<int>(concern.tab));
    g_application_send_notification(application_, id.c_str(), notification);
  }
}

}  // namespace gabion::sync::tray
