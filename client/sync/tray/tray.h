// Tray asks gabion-sync for its status at intervals, shows it and carries out the user's requests. For the main thread; it must
// outlive the main loop.
#pragma once

#include "client/sync/tray/commands.h"
#include "client/sync/tray/form_window.h"
#include "client/sync/tray/forms.h"
#include "client/sync/tray/indicator.h"
#include "client/sync/tray/notifier.h"
#include "client/sync/tray/setup_window.h"
#include "client/sync/tray/status_window.h"

namespace gabion::sync::tray {

class Tray final : public TrayActions {
 public:
  // `icons` is as for Indicator. It ends the application unless a folder is synced or open() is called.
  Tray(GApplication* application, const std::string& icons);

  // The user has started the program: shows the first-run window or the status.
  void open();

  void show_status(Tab tab) override;
  void show_setup() override { setup_.present(state_); }
  void toggle() override;
  void approve_deletions(const std::string& folder) override;
  void reject_deletions(const std::string& folder) override;
  void upload_withheld(const std::string& path) override;
  Forms& forms() override { return forms_; }
  void quit() override { g_application_quit(application_); }

 private:
  void change_keeping(Keeping how);
  void refresh();
  void on_status(const CommandResult& result);
  CommandDone report_and_refresh();

  GApplication* application_;
  SyncState state_;
  bool has_state_ = false;
  bool wants_open_ = false;
  bool is_asking_ = false;
  guint timer_ = 0;

  FormWindow form_window_;
  Forms forms_{form_window_, state_, report_and_refresh()};
  Indicator indicator_;
  StatusWindow status_;
  SetupWindow setup_;
  Notifier notifier_;
};

}  // namespace gabion::sync::tray
