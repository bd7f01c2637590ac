#include "common/older_peers.h"

namespace gabion {
namespace {

bool says(std::string_view message, std::string_view words) { return message.find(words) != std::string_view::npos; }

std::string_view reason_in_words(std::string_view message) {
  if (message.starts_with(kDriveFullPrefix)) return kDriveFull;
  if (message.ends_with(kFencedSuffix)) return kFenced;
  if (message.ends_with(kRemovedSuffix)) return kRemoved;
  if (message.starts_with("there is no /admin/")) return kUnknownRoute;
  if (message.starts_with("the plan is stale")) return kStalePlan;
  if (message.starts_with("no sound copy")) return kNoSoundCopy;
  if (says(message, "--allow-fewer-voters")) return kFewerVoters;
  if (says(message, "--allow-no-redundancy")) return kNoRedundancy;
  return {};
}

}  // namespace

Error error_of_peer(Errc code, std::string message, std::string_view reason) {
  constexpr std::size_t kReasonMax = 100;
  if (reason.empty()) reason = reason_in_words(message);
  if (reason.empty()) return {code, std::move(message)};
  return {code, std::move(message), {.reason = std::string(reason.substr(0, kReasonMax))}};
}

bool refuses_locators(std::string_view message) { return says(message, "'locators'"); }
bool is_repaired_copy(std::string_view problem) { return says(problem, kCopyRepaired); }
bool is_mass_departure(std::string_view problem) { return says(problem, kMassDeparture); }
bool is_content_gone(std::string_view problem) { return says(problem, kContentGone); }
bool is_undone_replica(std::string_view problem) { return problem.starts_with("ReplicaUndone"); }
bool names_subject(std::string_view message, std::string_view subject) { return says(message, std::string(subject) + " "); }

}  // namespace gabion
