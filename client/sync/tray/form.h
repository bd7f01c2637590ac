// Form describes a small dialog in a way that GTK and Win32 can both show. For the main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/sync/tray/selection.h"

namespace gabion::sync::tray {

struct Form {
  static constexpr std::size_t kFieldsMax = 3, kButtonsMax = 5;

  struct Field {
    std::string label;
    std::string value = {};
    bool is_secret = false;
  };
  struct Button {
    std::string label;
    char access_key = 0;  // an upper-case letter of the English label; C is that of Cancel
    // The form is closed first. It has what the user has entered.
    std::function<void(const Form&)> pressed;
  };

  std::string title;
  std::string text;
  std::vector<Field> fields = {};
  Selection selection = {};          // shown as check boxes
  std::vector<Button> buttons = {};  // besides Cancel
  std::string error = {};

  // Only then does Enter press the first button, so that a stray key decides nothing.
  bool takes_input() const { return !fields.empty() || !selection.subfolders.empty(); }
};

// Shows one form at a time.
class FormView {
 public:
  virtual ~FormView() = default;
  virtual void present(Form form) = 0;
  virtual bool is_open() const = 0;
};

}  // namespace gabion::sync::tray
