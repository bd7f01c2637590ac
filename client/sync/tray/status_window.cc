#include "client/sync/tray/status_window.h"

#include <algorithm>
#include <utility>

#include "client/sync/tray/forms.h"
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

constexpr int kFolderAreaHeightMax = 220;
constexpr gint64 kDoubleClickUs = 500'000;

GtkWidget* make_row_text(const ListRow& row) {
  return make_box(GTK_ORIENTATION_VERTICAL, 1, {make_label(row.title), make_label(row.detail, Style::muted)});
}

GtkWidget* make_row_button(const ListRow& row) {
  GtkWidget* button = gtk_button_new();
  gtk_button_set_relief(GTK_BUTTON(button), GTK_RELIEF_NONE);
  gtk_widget_set_tooltip_text(button, tr("Open the folder", "打开文件夹").c_str());
  gtk_container_add(GTK_CONTAINER(button), make_row_text(row));
  on_signal(button, "clicked", [folder = row.folder] { open_folder(folder); });
  return button;
}

}  // namespace

StatusWindow::StatusWindow(TrayActions& actions)
    : actions_(actions),
      window_(make_window(tr("Gabion Sync", "Gabion 同步"), 620, 600)),
      toggle_(make_button("", [this] { actions_.toggle(); })),
      retry_(make_button(tr("Retry _now", "立即重试(_N)"), [this] { actions_.forms().retry(); })),
      sign_in_(make_button(tr("Sign _in again…", "重新登录(_I)…"), [this] { actions_.forms().sign_in_again(); })) {
  for (const List& page : lists_) gtk_notebook_append_page(GTK_NOTEBOOK(tabs_), scrolling(page.box), nullptr);
  gtk_widget_set_vexpand(tabs_, TRUE);
  gtk_widget_set_hexpand(headline_, TRUE);
  folder_area_ = scrolling(folders_.box);
  gtk_scrolled_window_set_shadow_type(GTK_SCROLLED_WINDOW(folder_area_), GTK_SHADOW_IN);
  GtkWidget* add = make_button(tr("_Add a folder…", "添加文件夹(_A)…"), [this] { actions_.show_setup(); });
  GtkWidget* limit = make_button(tr("Limit _bandwidth…", "限制带宽(_B)…"), [this] { actions_.forms().limit_bandwidth(); });
  GtkWidget* close = make_button(tr("_Close", "关闭(_C)"), [this] { gtk_widget_hide(window_); });
  GtkWidget* heading = make_box(GTK_ORIENTATION_HORIZONTAL, 12, {icon_, headline_, sign_in_, retry_, toggle_});
  GtkWidget* content = make_box(
      GTK_ORIENTATION_VERTICAL, 12,
      {heading, progress_bar_, progress_, status_error_, request_error_, folder_area_, tabs_, make_buttons({add, limit, close})});
  gtk_container_add(GTK_CONTAINER(window_), content);
  gtk_widget_show_all(content);
  gtk_widget_hide(request_error_);
}

void StatusWindow::present(Tab tab) {
  gtk_notebook_set_current_page(GTK_NOTEBOOK(tabs_), static_cast<int>(tab));
  gtk_window_present(GTK_WINDOW(window_));
}

void StatusWindow::show_error(const std::string& error) { set_or_hide(request_error_, one_line(error)); }

void StatusWindow::set_tab_title(Tab tab, const std::string& text) {
  GtkNotebook* tabs = GTK_NOTEBOOK(tabs_);
  GtkWidget* page = gtk_notebook_get_nth_page(tabs, static_cast<int>(tab));
  if (g_strcmp0(gtk_notebook_get_tab_label_text(tabs, page), text.c_str()) != 0)
    gtk_notebook_set_tab_label_text(tabs, page, text.c_str());
}

GtkWidget* StatusWindow::make_choices(const ListRow& row) {
  GtkWidget* text = make_row_text(row);
  gtk_widget_set_hexpand(text, TRUE);
  GtkWidget* open = make_button(tr("_Show in folder", "在文件夹中显示(_S)"), [folder = row.folder] { open_folder(folder); });
  GtkWidget* upload = make_button(tr("_Upload here", "上传到此处(_U)"), [this, path = row.withheld_path] {
    // The next item moves under the pointer, and a double click must not upload it too.
    const gint64 now = g_get_monotonic_time();
    if (now < next_upload_us_) return;
    next_upload_us_ = now + kDoubleClickUs;
    actions_.upload_withheld(path);
  });
  return padded(make_box(GTK_ORIENTATION_HORIZONTAL, 8, {text, open, upload}), 10);
}

void StatusWindow::append_rows(GtkWidget* box, const std::vector<ListRow>& rows) {
  for (const ListRow& row : rows) {
    gtk_container_add(GTK_CONTAINER(box), row.withheld_path.empty() ? make_row_button(row) : make_choices(row));
  }
}

void StatusWindow::show_rows(List& list, std::vector<ListRow> rows, const std::string& note) {
  if (rows == list.rows) return;
  remove_children(list.box);
  if (!note.empty())
    gtk_container_add(GTK_CONTAINER(list.box), padded(make_box(GTK_ORIENTATION_VERTICAL, 0, {make_label(note)}), 10));
  if (std::ranges::count_if(rows, [](const ListRow& row) { return !row.withheld_path.empty(); }) > 1) {
    GtkWidget* all = make_button(tr("Upload all _listed…", "全部上传(_L)…"), [this] { actions_.forms().upload_all(); });
    gtk_container_add(GTK_CONTAINER(list.box), padded(make_buttons({all}), 10));
  }
  append_rows(list.box, rows);
  gtk_widget_show_all(list.box);
  list.rows = std::move(rows);
}

void StatusWindow::show_folders(std::vector<ListRow> rows) {
  if (rows == folders_.rows) return;
  remove_children(folders_.box);
  for (const ListRow& row : rows) {
    GtkWidget* text = make_row_button(row);
    GtkWidget* manage = make_button(tr("_Manage…", "管理(_M)…"), [this, path = row.folder] { actions_.forms().manage(path); });
    gtk_widget_set_hexpand(text, TRUE);
    gtk_widget_set_margin_end(manage, 10);
    gtk_container_add(GTK_CONTAINER(folders_.box), make_box(GTK_ORIENTATION_HORIZONTAL, 8, {text, manage}));
  }
  gtk_widget_show_all(folders_.box);
  folders_.rows = std::move(rows);
}

void StatusWindow::show_deletions(const SyncState& state, std::vector<ListRow> rows) {
  List& deletions = list(Tab::deletions);
  if (rows == deletions.rows) return;
  remove_children(deletions.box);
  for (const FolderState& folder : state.folders) {
    if (folder.held() == 0) continue;
    GtkWidget* reject =
        make_button(tr("_Restore them", "恢复(_R)"), [this, path = folder.path] { actions_.reject_deletions(path); });
    GtkWidget* approve =
        make_button(folder.holds_older_versions ? tr("A_pply changes", "应用更改(_P)") : tr("_Delete them", "删除(_D)"),
                    [this, path = folder.path] { actions_.approve_deletions(path); });
    gtk_style_context_add_class(gtk_widget_get_style_context(approve), GTK_STYLE_CLASS_DESTRUCTIVE_ACTION);
    GtkWidget* question =
        make_box(GTK_ORIENTATION_VERTICAL, 8, {make_label(deletion_question(folder)), make_buttons({reject, approve})});
    gtk_container_add(GTK_CONTAINER(deletions.box), padded(question, 10));
    append_rows(deletions.box, held_rows(folder));
  }
  gtk_widget_show_all(deletions.box);
  deletions.rows = std::move(rows);
}

void StatusWindow::show(const SyncState& state) {
  gtk_image_set_from_icon_name(GTK_IMAGE(icon_), icon_of(state), GTK_ICON_SIZE_DND);
  set_or_hide(headline_, headline_of(state));
  set_or_hide(status_error_, one_line(state.error));
  gtk_button_set_label(GTK_BUTTON(toggle_), label_of(toggle_of(state)).c_str());
  gtk_widget_set_visible(toggle_, !state.folders.empty());
  gtk_widget_set_visible(sign_in_, is_signed_out(state));
  gtk_widget_set_visible(retry_, can_retry(state) && !is_signed_out(state));

  const std::string progress = progress_of(state);
  const auto total = static_cast<double>(state.done_bytes + state.remaining_bytes);
  set_or_hide(progress_, progress);
  gtk_widget_set_visible(progress_bar_, !progress.empty() && total > 0);
  gtk_progress_bar_set_fraction(GTK_PROGRESS_BAR(progress_bar_), total > 0 ? static_cast<double>(state.done_bytes) / total : 0);

  show_folders(folder_rows(state));
  int height = 0;
  gtk_widget_get_preferred_height(folders_.box, nullptr, &height);
  gtk_scrolled_window_set_min_content_height(GTK_SCROLLED_WINDOW(folder_area_), std::min(height, kFolderAreaHeightMax));
  for (const Tab tab : kTabs) {
    TabContents contents = contents_of(state, tab);
    set_tab_title(tab, contents.title);
    if (tab == Tab::deletions && !contents.rows.empty()) {
      show_deletions(state, std::move(contents.rows));
    } else {
      show_rows(list(tab), std::move(contents.rows), contents.note);
    }
  }
}

}  // namespace gabion::sync::tray
