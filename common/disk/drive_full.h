// The error for a write that is rejected because a drive is full. Unlike other errors of the lower layers, its text is meant for
// clients: it names drives as `gabion admin drive ls` does, and has no paths. It keeps its meaning through RPC.
#pragma once

#include <string>
#include <string_view>

#include "common/reasons.h"

namespace gabion {

// `what`: "drive n1/disk2"
inline Error drive_full(std::string_view what) {
  return {Errc::exhausted, std::string("out of space: ").append(what).append(" is full"), {.reason = std::string(kDriveFull)}};
}

inline bool is_drive_full(const Error& error) { return error.code == Errc::exhausted && error.is(kDriveFull); }

}  // namespace gabion
