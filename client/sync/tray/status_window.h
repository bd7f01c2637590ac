// StatusWindow shows the folders, the progress, recent files, conflicts and problems, and asks about held deletions and withheld
// items. It offers all that the menu does, for desktops without a tray. For the main thread; it must outlive the main loop.
#pragma once

#include <array>
#include <optional>
#include <vector>

#include "client/sync/tray/actions.h"
#include "client/sync/tray/summary.h"
#include "client/sync/tray/widgets.h"

namespace gabion::sync::tray {

class StatusWindow {
 public:
  explicit StatusWindow(TrayActions& actions);

  void present(Tab tab);
  bool is_visible() const { return gtk_widget_get_visible(window_); }
  void show(const SyncState& state);
  // Of the user's last request; empty if it succeeded.
  void show_error(const std::string& error);

 private:
  // Its widgets are made again only when the rows change, so that the focus and the scroll position last.
  struct List {
    GtkWidget* box = gtk_box_new(GTK_ORIENTATION_VERTICAL, 0);
    std::optional<std::vector<ListRow>> rows;
  };

  List& list(Tab tab) { return lists_.at(static_cast<std::size_t>(tab)); }
  GtkWidget* make_choices(const ListRow& row);
  void append_rows(GtkWidget* box, const std::vector<ListRow>& rows);
  void show_rows(List& list, std::vector<ListRow> rows, const std::string& note);
  void show_folders(std::vector<ListRow> rows);
  void show_deletions(const SyncState& state, std::vector<ListRow> rows);
  void set_tab_title(Tab tab, const std::string& text);

  TrayActions& actions_;
  GtkWidget* window_;
  GtkWidget* icon_ = gtk_image_new();
  GtkWidget* headline_ = make_label("", Style::title);
  GtkWidget* toggle_;
  GtkWidget* retry_;
  GtkWidget* sign_in_;
  GtkWidget* progress_bar_ = gtk_progress_bar_new();
  GtkWidget* progress_ = make_label("", Style::muted);
  GtkWidget* status_error_ = make_label("", Style::error);
  GtkWidget* request_error_ = make_label("", Style::error);
  GtkWidget* folder_area_;
  GtkWidget* tabs_ = gtk_notebook_new();
  List folders_;
  std::array<List, kTabs.size()> lists_;
  gint64 next_upload_us_ = 0;
};

}  // namespace gabion::sync::tray
