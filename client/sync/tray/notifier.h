// Notifier tells the user once about each thing that needs attention, and takes the notification back when that is over. For the
// main thread.
#pragma once

#include <gio/gio.h>

#include <cstdint>
#include <map>
#include <string>

#include "client/sync/tray/actions.h"
#include "client/sync/tray/answers.h"

namespace gabion::sync::tray {

// The application's action that a click on a notification activates, with the number of a Tab.
inline constexpr const char* kShowAction = "show";

class Notifier {
 public:
  explicit Notifier(GApplication* application) : application_(application) {}

  void show(const SyncState& state);

 private:
  struct Concern {
    std::string title;  // the only part that may hold the user's text, as desktops take the body for markup
    std::string body;
    Tab tab = Tab::recent;
    std::int64_t patience_us = 0;  // how long it must last to be worth telling
    std::uint64_t amount = 1;      // it is told again if this grows
  };
  struct Known {
    std::int64_t since_us = 0;
    std::uint64_t told_amount = 0;
  };

  static std::map<std::string, Concern> concerns_in(const SyncState& state);

  GApplication* application_;
  std::map<std::string, Known> known_;  // by the notification's id
};

}  // namespace gabion::sync::tray
