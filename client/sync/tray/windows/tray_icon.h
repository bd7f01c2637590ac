// TrayIcon is the icon in the notification area, with its menu and its notifications. For the main thread.
#pragma once

#include "client/sync/tray/concerns.h"
#include "client/sync/tray/windows/window.h"

namespace gabion::sync::tray {

class TrayIcon {
 public:
  // `window` gets kIconMessage, and passes it to handle(). `state` must outlive the icon.
  TrayIcon(HWND window, TrayActions& actions, const SyncState& state) : window_(window), actions_(actions), state_(state) {}
  ~TrayIcon();
  TrayIcon(const TrayIcon&) = delete;
  TrayIcon& operator=(const TrayIcon&) = delete;

  void update();
  void handle(UINT event);

 private:
  NOTIFYICONDATAW request(UINT flags) const;
  void show_menu() const;

  HWND window_;
  TrayActions& actions_;
  const SyncState& state_;
  Concerns concerns_;
  Tab notified_tab_ = Tab::recent;
};

}  // namespace gabion::sync::tray
