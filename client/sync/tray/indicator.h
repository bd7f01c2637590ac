// Indicator is the icon in the tray and its menu. For the main thread; it must outlive the main loop.
#pragma once

#include <libayatana-appindicator/app-indicator.h>

#include <vector>

#include "client/sync/tray/actions.h"
#include "client/sync/tray/keeping.h"
#include "client/sync/tray/summary.h"
#include "client/sync/tray/widgets.h"

namespace gabion::sync::tray {

class Indicator {
 public:
  // `icons` is a folder with the icons, or empty if they are installed.
  Indicator(TrayActions& actions, const std::string& icons, const std::function<void(Keeping)>& change_keeping);

  void show(const SyncState& state);

 private:
  TrayActions& actions_;
  // Items are changed in place, as a menu that is made again closes under the user's pointer.
  AppIndicator* indicator_;
  GtkWidget* menu_ = gtk_menu_new();
  GtkWidget* headline_;
  GtkWidget* progress_;
  GtkWidget* deletions_;
  GtkWidget* withheld_;
  GtkWidget* conflicts_;
  GtkWidget* problems_;
  GtkWidget* sign_in_;
  GtkWidget* retry_;
  GtkWidget* folders_;
  GtkWidget* manage_;
  GtkWidget* recent_;
  GtkWidget* on_demand_;
  GtkWidget* toggle_;
  std::vector<ListRow> folder_rows_;
  std::vector<ListRow> manage_rows_;
  std::vector<ListRow> recent_rows_;
};

}  // namespace gabion::sync::tray
