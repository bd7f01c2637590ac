#include "client/sync/tray/form_window.h"

#include <algorithm>
#include <utility>

#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

constexpr int kFormWidth = 460, kSelectionHeight = 240, kIndent = 24;

std::string with_access_key(std::string label, char key) {
  if (prefers_chinese()) return label.insert(std::min(label.find("…"), label.size()), fmt::format("(_{})", key));
  const std::size_t word = (" " + label).find(std::string{' ', g_ascii_tolower(key)});
  const std::size_t letter = label.find_first_of(std::string{key, g_ascii_tolower(key)});
  return label.insert(label.front() == key ? 0 : word != std::string::npos ? word : letter, "_");
}

}  // namespace

void FormWindow::present(Form form) {
  if (window_ != nullptr) gtk_widget_destroy(window_);
  form_ = std::move(form);
  entries_.clear();
  check_boxes_.clear();
  window_ = make_window(form_.title, -1, -1);
  gtk_window_set_type_hint(GTK_WINDOW(window_), GDK_WINDOW_TYPE_HINT_DIALOG);
  gtk_window_set_modal(GTK_WINDOW(window_), TRUE);
  GtkWidget* content = make_box(GTK_ORIENTATION_VERTICAL, 14, {make_label(form_.title, Style::title)});
  gtk_widget_set_size_request(content, kFormWidth, -1);  // the height of wrapped text is computed for the least width
  const auto add = [content](GtkWidget* child) { gtk_container_add(GTK_CONTAINER(content), child); };
  if (!form_.text.empty()) add(make_label(form_.text));
  if (!form_.fields.empty()) add(make_fields());
  if (!form_.selection.subfolders.empty()) add(make_selection());
  if (!form_.error.empty()) add(make_label(form_.error, Style::error));
  add(make_actions());
  gtk_container_add(GTK_CONTAINER(window_), content);
  gtk_widget_show_all(content);
  gtk_widget_set_can_default(default_button_, TRUE);
  gtk_widget_grab_default(default_button_);
  const auto empty =
      std::ranges::find_if(entries_, [](GtkWidget* entry) { return *gtk_entry_get_text(GTK_ENTRY(entry)) == '\0'; });
  if (empty != entries_.end()) gtk_widget_grab_focus(*empty);
  if (!check_boxes_.empty()) gtk_widget_grab_focus(check_boxes_.front());
  if (!form_.takes_input()) gtk_widget_grab_focus(default_button_);
  gtk_window_present(GTK_WINDOW(window_));
}

GtkWidget* FormWindow::make_fields() {
  GtkWidget* grid = gtk_grid_new();
  gtk_grid_set_row_spacing(GTK_GRID(grid), 8);
  gtk_grid_set_column_spacing(GTK_GRID(grid), 12);
  for (const Form::Field& field : form_.fields) {
    GtkWidget* label = gtk_label_new(field.label.c_str());
    GtkWidget* entry = gtk_entry_new();
    gtk_label_set_xalign(GTK_LABEL(label), 0);
    gtk_label_set_mnemonic_widget(GTK_LABEL(label), entry);  // for screen readers
    gtk_entry_set_text(GTK_ENTRY(entry), field.value.c_str());
    gtk_entry_set_visibility(GTK_ENTRY(entry), !field.is_secret);
    if (field.is_secret) gtk_entry_set_input_purpose(GTK_ENTRY(entry), GTK_INPUT_PURPOSE_PASSWORD);
    gtk_entry_set_activates_default(GTK_ENTRY(entry), TRUE);
    gtk_widget_set_hexpand(entry, TRUE);
    gtk_grid_attach(GTK_GRID(grid), label, 0, static_cast<int>(entries_.size()), 1, 1);
    gtk_grid_attach(GTK_GRID(grid), entry, 1, static_cast<int>(entries_.size()), 1, 1);
    entries_.push_back(entry);
  }
  return grid;
}

GtkWidget* FormWindow::make_selection() {
  GtkWidget* list = padded(make_box(GTK_ORIENTATION_VERTICAL, 4, {}), 10);
  for (const Subfolder& folder : form_.selection.subfolders) {
    GtkWidget* box = gtk_check_button_new_with_label(folder.label().c_str());
    gtk_label_set_ellipsize(GTK_LABEL(gtk_bin_get_child(GTK_BIN(box))), PANGO_ELLIPSIZE_MIDDLE);
    gtk_widget_set_margin_start(box, kIndent * folder.depth());
    gtk_widget_set_hexpand(box, TRUE);
    on_signal(box, "toggled", [this, box, index = check_boxes_.size()] {
      const bool is_active = gtk_toggle_button_get_active(GTK_TOGGLE_BUTTON(box));
      if (is_active == form_.selection.subfolders[index].is_selected) return;  // show_selection() has set it
      form_.selection.select(index, is_active);
      show_selection();
    });
    GtkWidget* size = gtk_label_new(size_text(folder.bytes).c_str());
    gtk_container_add(GTK_CONTAINER(list), make_box(GTK_ORIENTATION_HORIZONTAL, 12, {box, size}));
    check_boxes_.push_back(box);
  }
  GtkWidget* area = scrolling(list);
  gtk_scrolled_window_set_shadow_type(GTK_SCROLLED_WINDOW(area), GTK_SHADOW_IN);
  gtk_scrolled_window_set_min_content_height(GTK_SCROLLED_WINDOW(area), kSelectionHeight);
  gtk_container_set_focus_vadjustment(GTK_CONTAINER(list), gtk_scrolled_window_get_vadjustment(GTK_SCROLLED_WINDOW(area)));
  gtk_widget_set_vexpand(area, TRUE);
  summary_ = make_label("");
  show_selection();
  return make_box(GTK_ORIENTATION_VERTICAL, 8, {area, summary_});
}

void FormWindow::show_selection() {
  for (std::size_t i = 0; i < check_boxes_.size(); ++i)
    gtk_toggle_button_set_active(GTK_TOGGLE_BUTTON(check_boxes_[i]), form_.selection.subfolders[i].is_selected);
  set_or_hide(summary_, form_.selection.summary());
}

// Several actions are stacked above Cancel, and a single one stands beside it.
GtkWidget* FormWindow::make_actions() {
  default_button_ = make_button(tr("_Cancel", "取消(_C)"), [this] { gtk_widget_hide(window_); });
  GtkWidget* row = make_buttons({default_button_});
  GtkWidget* column = make_box(GTK_ORIENTATION_VERTICAL, 8, {});
  for (std::size_t i = 0; i < form_.buttons.size(); ++i) {
    GtkWidget* button =
        make_button(with_access_key(form_.buttons[i].label, form_.buttons[i].access_key), [this, i] { press(i); });
    gtk_container_add(GTK_CONTAINER(form_.buttons.size() == 1 ? row : column), button);
    if (i == 0 && form_.takes_input()) default_button_ = button;
  }
  gtk_container_add(GTK_CONTAINER(column), row);
  return column;
}

void FormWindow::press(std::size_t button) {
  if (!is_open()) return;  // GTK clicks a moment after the key, which may have been pressed twice
  Form filled = form_;
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    filled.fields[i].value = gtk_entry_get_text(GTK_ENTRY(entries_[i]));
    gtk_entry_set_text(GTK_ENTRY(entries_[i]), "");
  }
  filled.error.clear();
  gtk_widget_hide(window_);
  filled.buttons.at(button).pressed(filled);
}

}  // namespace gabion::sync::tray
