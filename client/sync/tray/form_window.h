// FormWindow shows a Form with GTK. For the main thread; it must outlive the main loop.
#pragma once

#include <vector>

#include "client/sync/tray/form.h"
#include "client/sync/tray/widgets.h"

namespace gabion::sync::tray {

class FormWindow final : public FormView {
 public:
  void present(Form form) override;
  bool is_open() const override { return window_ != nullptr && gtk_widget_get_visible(window_); }

 private:
  GtkWidget* make_fields();
  GtkWidget* make_selection();
  GtkWidget* make_actions();
  void show_selection();
  void press(std::size_t button);

  Form form_;
  GtkWidget* window_ = nullptr;  // a new one for each form, so that it has that form's size
  GtkWidget* summary_ = nullptr;
  GtkWidget* default_button_ = nullptr;
  std::vector<GtkWidget*> entries_;
  std::vector<GtkWidget*> check_boxes_;
};

}  // namespace gabion::sync::tray
