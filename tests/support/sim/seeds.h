// The settings of a simulation that come from the environment: see docs/develop/simulation.md.
#pragma once

#include <cstdlib>

#include "common/text.h"

namespace gabion::test {

inline std::uint64_t number_from(const char* name, std::uint64_t otherwise) {
  const char* const value = std::getenv(name);
  return value == nullptr ? otherwise : parse_u64(value).value_or(otherwise);
}

}  // namespace gabion::test
