// One finding of the cluster's health. A plain value.
#pragma once

#include <string>

namespace gabion::serve {

enum class Health { ok, warn, error };

struct Problem {
  Health severity = Health::warn;
  std::string code;     // NODE_DOWN
  std::string message;  // "n3 is down for 12m"
  std::string action;   // what to do; empty: nothing, it heals by itself
};

}  // namespace gabion::serve
