// One finding of the cluster's health. A plain value. The message and the action are for people: no decision reads them.
#pragma once

#include <string>

#include "server/admin/health_code.h"

namespace gabion::serve {

enum class Health { ok, warn, error };
enum class Ends { by_action, by_itself };

struct Problem {
  Health severity = Health::warn;
  HealthCode code;
  std::string message;  // "n3 is down for 12m"
  std::string action;   // what to do; may be empty if it ends by itself
  // The domain, node, drive or backup that it is about: "n3". Alarms are stored by code and subject, so both must stay as they
  // were released. Empty: problems with this code are told apart by their number alone.
  std::string subject = {};
  Ends ends = Ends::by_action;
};

inline bool needs_person(Health severity, Ends ends) { return severity == Health::error || ends == Ends::by_action; }
inline bool needs_person(const Problem& problem) { return needs_person(problem.severity, problem.ends); }

}  // namespace gabion::serve
