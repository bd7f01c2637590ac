// The GABION_* variables that this program reads.
#pragma once

#include <string>
#include <vector>

namespace gabion::serve {

struct UnknownVariable {
  std::string name;
  std::string nearest;  // empty: no known one is close

  std::string warning() const;
};

// `environment`: NAME=VALUE texts, ended by nullptr. What Kubernetes sets for a service named gabion is not reported.
std::vector<UnknownVariable> unknown_variables(const char* const* environment);

}  // namespace gabion::serve
