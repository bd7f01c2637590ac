// StatusDialog shows the folders, the progress, recent files, conflicts and problems, and asks about held deletions, for one
// folder at a time, and about the selected withheld item. For the main thread.
#pragma once

#include <array>
#include <vector>
#include "client/sync/tray/summary.h"
#include "client/sync/tray/windows/window.h"

namespace gabion::sync::tray {

class StatusDialog final : public Dialog {
 public:
  // `state` must outlive it.
  StatusDialog(TrayActions& actions, const SyncState& state);

  void present(Tab tab);
  void update();
  // Of the user's last request; empty if it succeeded.
  void set_error(std::string error) { request_error_ = std::move(error); }

 private:
  void on_command(int control, int event) override;
  void on_notice(const NMHDR& notice) override;
  void show_progress() const;
  void show_folder_choice();
  void show_tabs();
  void show_rows(std::vector<ListRow> rows);
  void show_selection() const;
  const ListRow* selected_row() const;

  TrayActions& actions_;
  const SyncState& state_;
  std::string request_error_;
  std::array<std::string, kTabs.size()> titles_;
  std::vector<ListRow> rows_;
  std::vector<ListRow> folders_;  // of the drop-down list
  std::string held_folder_;       // whose deletions are shown
};

}  // namespace gabion::sync::tray
