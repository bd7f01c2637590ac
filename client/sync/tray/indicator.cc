#include "client/sync/tray/indicator.h"

#include <algorithm>
#include <utility>

#include "client/sync/tray/forms.h"
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

constexpr std::size_t kRecentInMenu = 10;
constexpr long kMenuCharactersMax = 60;

GtkWidget* append_item(GtkWidget* menu, GtkWidget* item) {
  gtk_menu_shell_append(GTK_MENU_SHELL(menu), item);
  gtk_widget_show(item);
  return item;
}

GtkWidget* append_item(GtkWidget* menu, const std::string& label, std::function<void()> chosen = nullptr) {
  GtkWidget* item = gtk_menu_item_new_with_label(label.c_str());
  if (chosen) on_signal(item, "activate", std::move(chosen));
  return append_item(menu, item);
}

GtkWidget* append_submenu(GtkWidget* menu, const std::string& label) {
  GtkWidget* item = append_item(menu, label);
  gtk_menu_item_set_submenu(GTK_MENU_ITEM(item), gtk_menu_new());
  return item;
}

void update_item(GtkWidget* item, const std::string& label, bool is_visible) {
  if (label != gtk_menu_item_get_label(GTK_MENU_ITEM(item))) gtk_menu_item_set_label(GTK_MENU_ITEM(item), label.c_str());
  gtk_widget_set_visible(item, is_visible);
}

void update_submenu(GtkWidget* item, std::vector<ListRow> rows, std::vector<ListRow>& shown,
                    const std::function<void(std::string)>& chosen = open_folder) {
  gtk_widget_set_visible(item, !rows.empty());
  for (ListRow& row : rows) row.detail.clear();
  if (rows == shown) return;
  GtkWidget* menu = gtk_menu_item_get_submenu(GTK_MENU_ITEM(item));
  remove_children(menu);
  for (const ListRow& row : rows) {
    const char* title = row.title.c_str();
    const bool is_long = g_utf8_strlen(title, -1) > kMenuCharactersMax;
    const std::string label =
        is_long ? std::string(title, std::size_t(g_utf8_offset_to_pointer(title, kMenuCharactersMax) - title)) + "…" : row.title;
    append_item(menu, label, [chosen, folder = row.folder] { chosen(folder); });
  }
  shown = std::move(rows);
}

// Debian 13's libayatana-appindicator deprecates all its constructors and has no replacement for them.
AppIndicator* new_indicator() {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  return app_indicator_new("gabion-sync", "gabion-sync-paused", APP_INDICATOR_CATEGORY_APPLICATION_STATUS);
#pragma GCC diagnostic pop
}

}  // namespace

Indicator::Indicator(TrayActions& actions, const std::string& icons, const std::function<void(Keeping)>& change_keeping)
    : actions_(actions), indicator_(new_indicator()) {
  const auto showing = [&actions](Tab tab) { return [&actions, tab] { actions.show_status(tab); }; };
  headline_ = append_item(menu_, "");
  progress_ = append_item(menu_, "");
  for (GtkWidget* item : {headline_, progress_}) gtk_widget_set_sensitive(item, FALSE);
  sign_in_ = append_item(menu_, tr("Sign in again…", "重新登录…"), [&actions] { actions.forms().sign_in_again(); });
  retry_ = append_item(menu_, tr("Retry now", "立即重试"), [&actions] { actions.forms().retry(); });
  deletions_ = append_item(menu_, "", showing(Tab::deletions));
  withheld_ = append_item(menu_, "", showing(Tab::withheld));
  conflicts_ = append_item(menu_, "", showing(Tab::conflicts));
  problems_ = append_item(menu_, "", showing(Tab::problems));
  append_item(menu_, gtk_separator_menu_item_new());
  folders_ = append_submenu(menu_, tr("Open folder", "打开文件夹"));
  manage_ = append_submenu(menu_, tr("Manage folder", "管理文件夹"));
  recent_ = append_submenu(menu_, tr("Recent files", "最近的文件"));
  on_demand_ = append_submenu(menu_, tr("Files on demand", "按需文件"));
  for (const Keeping how : {Keeping::pin, Keeping::unpin, Keeping::free}) {
    append_item(gtk_menu_item_get_submenu(GTK_MENU_ITEM(on_demand_)), title_of(how) + "…",
                [change_keeping, how] { change_keeping(how); });
  }
  GtkWidget* status = append_item(menu_, tr("Show status", "显示状态"), showing(Tab::recent));
  toggle_ = append_item(menu_, "", [&actions] { actions.toggle(); });
  append_item(menu_, tr("Add a folder…", "添加文件夹…"), [&actions] { actions.show_setup(); });
  append_item(menu_, tr("Limit bandwidth…", "限制带宽…"), [&actions] { actions.forms().limit_bandwidth(); });
  append_item(menu_, gtk_separator_menu_item_new());
  append_item(menu_, tr("Quit (sync continues)", "退出（同步继续运行）"), [&actions] { actions.quit(); });

  if (!icons.empty()) app_indicator_set_icon_theme_path(indicator_, icons.c_str());
  app_indicator_set_title(indicator_, tr("Gabion Sync", "Gabion 同步").c_str());
  app_indicator_set_menu(indicator_, GTK_MENU(menu_));
  app_indicator_set_secondary_activate_target(indicator_, status);
}

void Indicator::show(const SyncState& state) {
  const std::string headline = headline_of(state);
  const std::string progress = progress_of(state);
  const std::uint64_t conflicts = count_of(state, &FolderState::conflicts);
  const std::uint64_t problems = problems_in(state);
  const std::uint64_t withheld = count_of(state, &FolderState::withheld);
  const std::string review = holds_older_versions(state) ? tr("Review changes", "确认更改") : tr("Review deletions", "确认删除");
  update_item(headline_, headline, true);
  update_item(progress_, progress, !progress.empty());
  update_item(deletions_, fmt::format("{} ({})", review, held_in(state)), held_in(state) > 0);
  update_item(withheld_, tr("To decide ({})", "待决定 ({})", withheld), withheld > 0);
  update_item(conflicts_, tr("Conflicts ({})", "冲突 ({})", conflicts), conflicts > 0);
  update_item(problems_, tr("Not synced ({})", "未同步 ({})", problems), problems > 0);
  update_item(toggle_, label_of(toggle_of(state)), !state.folders.empty());
  gtk_widget_set_visible(on_demand_, std::ranges::any_of(state.folders, &FolderState::is_on_demand));
  gtk_widget_set_visible(sign_in_, is_signed_out(state));
  gtk_widget_set_visible(retry_, can_retry(state));
  update_submenu(folders_, folder_rows(state), folder_rows_);
  update_submenu(manage_, folder_rows(state), manage_rows_, [this](const std::string& path) { actions_.forms().manage(path); });
  std::vector<ListRow> recent = recent_rows(state);
  if (recent.size() > kRecentInMenu) recent.resize(kRecentInMenu);
  update_submenu(recent_, std::move(recent), recent_rows_);
  app_indicator_set_icon_full(indicator_, icon_of(state), headline.c_str());
  app_indicator_set_status(indicator_, APP_INDICATOR_STATUS_ACTIVE);
}

}  // namespace gabion::sync::tray
