#include "client/sync/tray/widgets.h"

#include <utility>

namespace gabion::sync::tray {
namespace {

using Handler = std::function<void()>;

void call_handler(gpointer, gpointer handler) { (*static_cast<Handler*>(handler))(); }
void delete_handler(gpointer handler, GClosure*) { delete static_cast<Handler*>(handler); }
void destroy_child(GtkWidget* child, gpointer) { gtk_widget_destroy(child); }

}  // namespace

void on_signal(gpointer object, const char* signal, Handler handler) {
  g_signal_connect_data(object, signal, G_CALLBACK(call_handler), new Handler(std::move(handler)), delete_handler,
                        G_CONNECT_DEFAULT);
}

GtkWidget* make_label(const std::string& text, Style style) {
  GtkWidget* widget = gtk_label_new(text.c_str());
  GtkLabel* label = GTK_LABEL(widget);
  gtk_label_set_xalign(label, 0);
  gtk_label_set_line_wrap(label, TRUE);
  gtk_label_set_line_wrap_mode(label, PANGO_WRAP_WORD_CHAR);
  gtk_label_set_max_width_chars(label, 50);
  g_autoptr(PangoAttrList) attributes = pango_attr_list_new();
  pango_attr_list_insert(attributes, pango_attr_insert_hyphens_new(FALSE));
  if (style == Style::title) {
    pango_attr_list_insert(attributes, pango_attr_scale_new(PANGO_SCALE_X_LARGE));
    pango_attr_list_insert(attributes, pango_attr_weight_new(PANGO_WEIGHT_BOLD));
  } else if (style == Style::muted) {
    pango_attr_list_insert(attributes, pango_attr_scale_new(0.9));
    gtk_widget_set_opacity(widget, 0.75);
  } else if (style == Style::error) {
    g_autoptr(GtkCssProvider) css = gtk_css_provider_new();
    gtk_css_provider_load_from_data(css, "label { color: @error_color; }", -1, nullptr);
    gtk_style_context_add_provider(gtk_widget_get_style_context(widget), GTK_STYLE_PROVIDER(css),
                                   GTK_STYLE_PROVIDER_PRIORITY_APPLICATION);
  }
  gtk_label_set_attributes(label, attributes);
  return widget;
}

void set_or_hide(GtkWidget* label, const std::string& text) {
  gtk_label_set_text(GTK_LABEL(label), text.c_str());
  gtk_widget_set_visible(label, !text.empty());
}

GtkWidget* make_button(const std::string& label, Handler clicked) {
  GtkWidget* button = gtk_button_new_with_mnemonic(label.c_str());
  gtk_widget_set_valign(button, GTK_ALIGN_CENTER);
  on_signal(button, "clicked", std::move(clicked));
  return button;
}

GtkWidget* make_box(GtkOrientation orientation, int spacing, std::initializer_list<GtkWidget*> children) {
  GtkWidget* box = gtk_box_new(orientation, spacing);
  for (GtkWidget* child : children) gtk_container_add(GTK_CONTAINER(box), child);
  return box;
}

GtkWidget* make_buttons(std::initializer_list<GtkWidget*> buttons) {
  GtkWidget* row = make_box(GTK_ORIENTATION_HORIZONTAL, 8, buttons);
  gtk_widget_set_halign(row, GTK_ALIGN_END);
  return row;
}

GtkWidget* padded(GtkWidget* box, unsigned width) {
  gtk_container_set_border_width(GTK_CONTAINER(box), width);
  return box;
}

GtkWidget* scrolling(GtkWidget* child) {
  GtkWidget* area = gtk_scrolled_window_new(nullptr, nullptr);
  gtk_scrolled_window_set_policy(GTK_SCROLLED_WINDOW(area), GTK_POLICY_NEVER, GTK_POLICY_AUTOMATIC);
  gtk_container_add(GTK_CONTAINER(area), child);
  return area;
}

GtkWidget* make_window(const std::string& title, int width, int height) {
  GtkWidget* window = gtk_window_new(GTK_WINDOW_TOPLEVEL);
  gtk_window_set_title(GTK_WINDOW(window), title.c_str());
  gtk_window_set_default_size(GTK_WINDOW(window), width, height);
  gtk_window_set_position(GTK_WINDOW(window), GTK_WIN_POS_CENTER);
  gtk_container_set_border_width(GTK_CONTAINER(window), 20);
  g_signal_connect(window, "delete-event", G_CALLBACK(gtk_widget_hide_on_delete), nullptr);
  return window;
}

void remove_children(GtkWidget* container) { gtk_container_foreach(GTK_CONTAINER(container), destroy_child, nullptr); }

void open_folder(std::string path) {
  while (path.find('/') != std::string::npos && !g_file_test(path.c_str(), G_FILE_TEST_IS_DIR)) path.erase(path.rfind('/'));
  g_autofree char* uri = g_filename_to_uri(path.c_str(), nullptr, nullptr);
  if (uri != nullptr) g_app_info_launch_default_for_uri_async(uri, nullptr, nullptr, nullptr, nullptr);
}

}  // namespace gabion::sync::tray
