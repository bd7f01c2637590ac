#include "client/sync/platform/paths.h"

#include <fmt/format.h>
#include <algorithm>
#include "client/sync/names.h"
#include "client/sync/node.h"
#include "common/text.h"

namespace gabion::sync {

bool is_user_path(std::string_view path) {
  if (path.empty() || path.find('\0') != std::string_view::npos) return false;
  const std::vector<std::string_view> names = split(path, '/');
  const auto is_special = [](std::string_view name) { return name.empty() || name == "." || name == ".."; };
  return names.front() != kPrivateFolder && std::ranges::none_of(names, is_special);
}

std::string_view parent_path(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return path.substr(0, slash == std::string_view::npos ? 0 : slash);
}

std::string last_name(std::string_view path) { return std::string(path.substr(path.rfind('/') + 1)); }

bool is_staging_name(std::string_view name) {
  const auto allowed = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-';
  };
  return is_valid_name(name) && checkpoint_name(std::string(name)).size() <= kNameBytesMax && std::ranges::all_of(name, allowed);
}

std::string checkpoint_name(const std::string& download) { return download + "_checkpoint"; }

std::string trash_of_day(WallMicros now) { return join_path(kTrashPath, iso_date(now).substr(0, 10)); }

bool is_expired_trash_day(const std::string& name, WallMicros now) {
  constexpr WallMicros kDayMicros = 86'400'000'000, kKeptDays = 30;
  const std::optional<WallMicros> start = parse_iso_date(name + "T00:00:00Z");
  return start && *start + (kKeptDays + 1) * kDayMicros <= now;
}

std::string trash_name(std::string_view name, bool is_folder, WallMicros now, int attempt) {
  if (attempt == 0) return std::string(name);
  // Without the time, so that the files of a folder stay together.
  if (is_folder) return labelled_name(name, true, attempt == 1 ? "folder" : fmt::format("folder {}", attempt));
  const std::string time = amz_date(now).substr(9, 6);
  return labelled_name(name, false, attempt == 1 ? time : fmt::format("{} {}", time, attempt));
}

bool was_trashed_from(std::string_view trashed, const std::vector<std::string>& paths) {
  const std::string_view former = trashed.substr(trashed.find('/', kTrashPath.size() + 1) + 1);
  const auto covers = [&](const std::string& path) { return former == path || former.starts_with(path + '/'); };
  return std::ranges::any_of(paths, covers);
}

}  // namespace gabion::sync
