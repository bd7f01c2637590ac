// What the user can ask for in the menu, the status window and a notification.
#pragma once

#include <string>

namespace gabion::sync::tray {

class Forms;

// In the order of the tabs.
enum class Tab { recent, conflicts, problems, withheld, deletions };

class TrayActions {
 public:
  virtual ~TrayActions() = default;
  virtual void show_status(Tab tab) = 0;
  virtual void show_setup() = 0;
  // Pauses, resumes or starts the sync.
  virtual void toggle() = 0;
  virtual void approve_deletions(const std::string& folder) = 0;
  virtual void reject_deletions(const std::string& folder) = 0;
  virtual void upload_withheld(const std::string& path) = 0;
  virtual Forms& forms() = 0;
  virtual void quit() = 0;
};

}  // namespace gabion::sync::tray
