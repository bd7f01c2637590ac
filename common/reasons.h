// The values of Cause::reason that cross the network, between nodes or in the errors of the admin API. Pure.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion {

inline constexpr std::string_view kDriveFull = "drive_full", kFenced = "fenced", kRemoved = "removed";
inline constexpr std::string_view kOtherRelease = "other_release";
inline constexpr std::string_view kUnknownRoute = "unknown_route", kStalePlan = "stale_plan", kNoSoundCopy = "no_sound_copy";
inline constexpr std::string_view kFewerVoters = "fewer_voters", kNoRedundancy = "no_redundancy";

// The error that another node has sent.
inline Error error_of_peer(Errc code, std::string message, std::string_view reason) {
  constexpr std::size_t kReasonMax = 100;
  if (reason.empty()) return {code, std::move(message)};
  return {code, std::move(message), {.reason = std::string(reason.substr(0, kReasonMax))}};
}

}  // namespace gabion
