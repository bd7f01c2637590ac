#include "client/sync/platform/windows_names.h"

#include <algorithm>
#include <array>
#include "client/sync/names.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// The position of the last character of a device name, such as the x of "aux .txt", or npos.
std::size_t end_of_device_name(std::string_view name) {
  constexpr std::array<std::string_view, 6> kDevices = {"con", "prn", "aux", "nul", "conin$", "conout$"};
  constexpr std::array<std::string_view, 13> kPorts = {"0", "1", "2", "3", "4", "5", "6", "7", "8", "9", "¹", "²", "³"};
  std::string stem = to_lower(name.substr(0, name.find('.')));
  stem.erase(stem.find_last_not_of(' ') + 1);
  if (std::ranges::count(kDevices, stem) != 0) return stem.size() - 1;
  const bool is_port = (stem.starts_with("com") || stem.starts_with("lpt")) && std::ranges::count(kPorts, stem.substr(3)) != 0;
  return is_port ? 3 : std::string_view::npos;
}

std::string with_substitutes(std::string_view name) {
  constexpr std::string_view kForbidden = "\\:*?\"<>|";
  const std::size_t device_end = end_of_device_name(name);
  std::string local;
  for (std::size_t at = 0; at < name.size(); ++at) {
    auto code = static_cast<unsigned char>(name[at]);
    const bool is_trimmed = at + 1 == name.size() && (code == '.' || code == ' ');
    if (code >= ' ' && kForbidden.find(name[at]) == std::string_view::npos && !is_trimmed && at != device_end) {
      local += name[at];
      continue;
    }
    if (code >= 0x80) code = static_cast<unsigned char>(name[++at]);  // a superscript digit is C2 and its code
    local += {'\xEF', static_cast<char>(0x80 | code >> 6), static_cast<char>(0x80 | (code & 0x3F))};
  }
  return local;
}

}  // namespace

std::optional<std::string> to_windows_name(std::string_view name) {
  if (!is_valid_name(name)) return std::nullopt;
  std::string local = with_substitutes(name);
  if (from_windows_name(local) != name) return std::nullopt;
  return local;
}

std::string from_windows_name(std::string_view local) {
  std::string name;
  for (std::size_t at = 0; at < local.size(); ++at) {
    const unsigned high = at + 2 < local.size() ? static_cast<unsigned char>(local[at + 1]) : 0;
    if (local[at] != '\xEF' || high < 0x80 || high > 0x82) {
      name += local[at];
      continue;
    }
    at += 2;
    if (high == 0x82) name += '\xC2';
    name += static_cast<char>((high & 3) << 6 | (static_cast<unsigned char>(local[at]) & 0x3F));
  }
  if (name == local || (is_valid_name(name) && with_substitutes(name) == local)) return name;
  return std::string(local);
}

}  // namespace gabion::sync
