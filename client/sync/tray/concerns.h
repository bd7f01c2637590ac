// Concerns decides which notifications are due: one for each thing that needs the user's attention. For the main thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>
#include "client/sync/tray/actions.h"
#include "client/sync/tray/answers.h"

namespace gabion::sync::tray {

struct Concern {
  std::string title;  // the only part that may hold the user's text, as desktops take the body for markup
  std::string body;
  Tab tab = Tab::recent;
  std::int64_t patience_us = 0;  // how long it must last to be worth telling
  std::uint64_t amount = 1;      // it is told again if this grows
};

class Concerns {
 public:
  // By an id that stays the same.
  struct News {
    std::map<std::string, Concern> raised;
    std::vector<std::string> ended;
  };
  News update(const SyncState& state, std::int64_t monotonic_us);

 private:
  struct Known {
    std::int64_t since_us = 0;
    std::uint64_t told_amount = 0;
  };

  std::map<std::string, Known> known_;
};

}  // namespace gabion::sync::tray
