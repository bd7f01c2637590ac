// FormDialog shows a Form with Win32. For the main thread.
#pragma once

#include "client/sync/tray/form.h"
#include "client/sync/tray/windows/window.h"

namespace gabion::sync::tray {

class FormDialog final : public Dialog, public FormView {
 public:
  FormDialog();

  void present(Form form) override;
  bool is_open() const override { return is_visible(); }

 private:
  void on_command(int control, int event) override;
  void on_notice(const NMHDR& notice) override;
  void fill_selection();
  void show_selection();
  void arrange() const;
  // In dialog units, as in resources.rc.
  void place(int control, RECT area) const;
  int text_height(int control) const;

  Form form_;
  bool is_updating_ = false;  // the check boxes, which then report changes that are not the user's
};

}  // namespace gabion::sync::tray
