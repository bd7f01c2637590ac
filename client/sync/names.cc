#include "client/sync/names.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr std::size_t kDeviceBytesMax = 40;

}  // namespace

bool is_valid_name(std::string_view name) {
  if (name.empty() || name == "." || name == ".." || name.size() > kNameBytesMax) return false;
  return name.find('/') == std::string_view::npos && name.find('\0') == std::string_view::npos && is_valid_utf8(name);
}

std::string join_path(std::string_view folder, std::string_view name) {
  std::string path(folder);
  if (!path.empty()) path.push_back('/');
  path.append(name);
  return path;
}

std::string conflict_label(WallMicros at, std::string_view device) {
  const std::string time = amz_date(at);  // 20261121T143005Z
  std::string name(is_valid_utf8(device) ? cut_utf8(device, kDeviceBytesMax) : "device");
  const auto is_reserved = [](char c) {
    return static_cast<unsigned char>(c) < ' ' || std::string_view("/\\:*?\"<>|").find(c) != std::string_view::npos;
  };
  std::ranges::replace_if(name, is_reserved, '_');
  return fmt::format("conflict {}-{}-{} {} {}", time.substr(0, 4), time.substr(4, 2), time.substr(6, 2), time.substr(9, 6), name);
}

bool is_conflict_name(std::string_view name) {
  return name.find(" (conflict 2") != std::string_view::npos || name.find("_(conflict_2") != std::string_view::npos;
}

}  // namespace gabion::sync
