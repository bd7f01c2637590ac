#include "server/config/variables.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "common/typed.h"
#include "server/config/config.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kVariablePrefix = "GABION_";

// Without the prefix.
std::vector<std::string> known_variables() {
  std::vector<std::string> known = {
      "CONFIG",
      "ROOT_ACCESS_KEY",
      "ROOT_ACCESS_KEY_FILE",
      "ROOT_SECRET_KEY",
      "ROOT_SECRET_KEY_FILE",
      "MASTER_KEY",
      "MASTER_KEY_FILE",
      "RECOVERY_CODE",
      "RECOVERY_CODE_FILE",
      "REMOTE_ACCESS_KEY",
      "REMOTE_SECRET_KEY",
      "REMOTE_SESSION_TOKEN",
      "ADMIN_ENDPOINT",
      "ADMIN_CA_FILE",
      "ADMIN_CONTEXT",
  };
  for (const Option& option : options()) known.emplace_back(option.env.substr(kVariablePrefix.size()));
  return known;
}

bool is_service_link(std::string_view name, std::string_view value) {
  const auto has = [&](std::string_view part) { return name.find(part) != std::string_view::npos; };
  return has("_SERVICE_HOST") || has("_SERVICE_PORT") || (has("_PORT") && (has("_TCP") || value.starts_with("tcp://")));
}

}  // namespace

std::string UnknownVariable::warning() const {
  return fmt::format("the unknown variable {} is ignored{}", name, nearest.empty() ? "" : "; did you mean " + nearest + "?");
}

std::vector<UnknownVariable> unknown_variables(const char* const* environment) {
  const std::vector<std::string> known = known_variables();
  std::vector<UnknownVariable> out;
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment, name = entry.substr(0, entry.find('='));
    if (!name.starts_with(kVariablePrefix) || name == entry || is_service_link(name, entry.substr(name.size() + 1))) continue;
    const std::string_view rest = name.substr(kVariablePrefix.size());
    if (std::ranges::count(known, rest) != 0) continue;
    const std::string nearest = nearest_word(rest, known);
    out.push_back({std::string(name), nearest.empty() ? "" : std::string(kVariablePrefix) + nearest});
  }
  return out;
}

}  // namespace gabion::serve
