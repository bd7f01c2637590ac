// Linked into gabion-planted, the server with planted bugs. PLANTED_BUG names the one that is on for the whole run.
#include <cstdlib>
#include <string_view>

#include "common/planted_bugs.h"

namespace gabion {
namespace {

Bug chosen_bug() noexcept {
  const char* const text = std::getenv("PLANTED_BUG");
  const std::string_view name = text == nullptr ? "" : text;
  if (name == "skip_overwrite_sync") return Bug::skip_overwrite_sync;
  if (name == "skip_prefilled_sync") return Bug::skip_prefilled_sync;
  if (name == "skip_deferred_sync") return Bug::skip_deferred_sync;
  if (name == "punch_too_far") return Bug::punch_too_far;
  if (name == "longer_messages") return Bug::longer_messages;
  std::abort();
}

__attribute__((constructor)) void plant_bug() { PlantedBug::active = chosen_bug(); }

}  // namespace
}  // namespace gabion
