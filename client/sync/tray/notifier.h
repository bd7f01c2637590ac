// Notifier tells the user once about each thing that needs attention, and takes the notification back when that is over. For the
// main thread.
#pragma once

#include <gio/gio.h>

#include "client/sync/tray/concerns.h"

namespace gabion::sync::tray {

// The application's action that a click on a notification activates, with the number of a Tab.
inline constexpr const char* kShowAction = "show";

class Notifier {
 public:
  explicit Notifier(GApplication* application) : application_(application) {}

  void show(const SyncState& state);

 private:
  GApplication* application_;
  Concerns concerns_;
};

}  // namespace gabion::sync::tray
