// Small helpers over GTK. Text is never taken as markup. For the main thread.
#pragma once

#include <gtk/gtk.h>

#include <functional>
#include <initializer_list>
#include <string>

namespace gabion::sync::tray {

// For a signal without arguments. The handler lives as long as the object.
void on_signal(gpointer object, const char* signal, std::function<void()> handler);

enum class Style { plain, title, muted, error };
// Wraps its text.
GtkWidget* make_label(const std::string& text, Style style = Style::plain);
// Hides the label while it is empty.
void set_or_hide(GtkWidget* label, const std::string& text);
// An underscore in `label` marks the access key.
GtkWidget* make_button(const std::string& label, std::function<void()> clicked);
// A child that has asked to expand gets the spare room.
GtkWidget* make_box(GtkOrientation orientation, int spacing, std::initializer_list<GtkWidget*> children);
// A row of buttons at the trailing edge.
GtkWidget* make_buttons(std::initializer_list<GtkWidget*> buttons);
// Returns the box.
GtkWidget* padded(GtkWidget* box, unsigned width);
// An area that scrolls its child vertically.
GtkWidget* scrolling(GtkWidget* child);
// Closing only hides it.
GtkWidget* make_window(const std::string& title, int width, int height);
void remove_children(GtkWidget* container);

// In the file manager. If the folder is gone, the nearest one above it.
void open_folder(std::string path);

}  // namespace gabion::sync::tray
