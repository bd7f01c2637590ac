#include "client/sync/tray/notifier.h"

#include <fmt/format.h>

namespace gabion::sync::tray {

void Notifier::show(const SyncState& state) {
  const Concerns::News news = concerns_.update(state, g_get_monotonic_time());
  for (const std::string& id : news.ended) g_application_withdraw_notification(application_, id.c_str());
  for (const auto& [id, concern] : news.raised) {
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
