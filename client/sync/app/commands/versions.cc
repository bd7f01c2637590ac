// The commands that ask the server about a file: share, history and restore.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <chrono>
#include <filesystem>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "client/sync/file_path.h"
#include "client/sync/platform/system.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

struct Target {
  remote::Server server;
  std::string disk;
  std::string path;
  std::string local_path;
  std::string folder;  // the synced one
  std::string prefix;  // of its paths in the disk

  Error about(Error error) const { return {error.code, fmt::format("{}: {}", local_path, error.message)}; }
  bool exists_locally() const { return path_exists(local_path); }
};

Result<Target> find_target(const Profile& profile, const std::string& typed) {
  TRY(const Settings settings, profile.load());
  TRY(const FolderPath found, find_path(settings, typed));
  if (!found.path.empty()) TRY_OK(parse_relative_path(found.path));
  const FolderSettings& folder = settings.folders[found.folder];
  TRY(remote::Server server, settings.server(folder));
  remote::Account account = account_at(server);
  TRY(std::string path, disk_path(account, folder, found.path));
  std::string prefix = path.substr(0, path.size() - found.path.size());
  if (found.path.empty()) prefix.push_back('/');
  return Target{std::move(server), folder.disk,
                std::move(path),   folder.path + (found.path.empty() ? "" : "/") + local_spelling(found.path),
                folder.path,       std::move(prefix)};
}

// nullopt if the server does not have the path.
Result<std::optional<remote::DiskEntry>> find_live(remote::Account& account, const Target& target) {
  auto entry = account.find(target.disk, target.path);
  if (entry) return std::optional(*std::move(entry));
  if (entry.error().code == Errc::not_found) return std::optional<remote::DiskEntry>();
  return target.about(entry.error());
}

struct Version {
  std::uint64_t number = 0;  // from 1 for the oldest; 0 for a deletion
  remote::DiskEntry entry;
};

// The newest first.
Result<std::vector<Version>> versions_of(remote::Account& account, const Target& target) {
  const auto history = account.history(target.disk, target.path);
  if (!history && history.error().code != Errc::not_found) return target.about(history.error());
  std::vector<Version> versions;
  if (!history) return versions;
  auto number =
      static_cast<std::uint64_t>(std::ranges::count(*history, false, [](const auto& each) { return each.node.deleted; }));
  versions.reserve(history->size());
  for (const remote::DiskEntry& entry : *history) versions.push_back({entry.node.deleted ? 0 : number--, entry});
  return versions;
}

void print_versions(const std::vector<Version>& versions, bool as_json) {
  json::array rows;
  if (!as_json) print_line(fmt::format("{:9}{:21}{}", "VERSION", "STORED", "SIZE"));
  for (const auto& [number, entry] : versions) {
    if (as_json) {
      rows.push_back(json::object{{"version", number},
                                  {"time", iso_date(entry.time)},
                                  {"size", entry.node.size},
                                  {"deleted", entry.node.deleted},
                                  {"current", entry.is_current}});
    } else if (entry.node.deleted) {
      print_line(fmt::format("{:9}{:21}deleted", "", local_time(entry.time)));
    } else {
      print_line(fmt::format("{:<9}{:21}{}{}", number, local_time(entry.time), format_size(entry.node.size),
                             entry.is_current ? "  current" : ""));
    }
  }
  if (as_json) print_json(json::object{{"versions", std::move(rows)}});
}

void print_trash(const std::vector<remote::DiskEntry>& items, bool as_json) {
  json::array rows;
  if (!as_json)
    print_line(items.empty() ? "Nothing in this folder is in the server's trash." : fmt::format("{:21}PATH", "DELETED"));
  for (const remote::DiskEntry& item : items) {
    const std::string path = item.path + (item.node.kind == Kind::folder ? "/" : "");
    if (as_json) rows.push_back(json::object{{"time", iso_date(item.time)}, {"path", path}});
    if (!as_json) print_line(fmt::format("{:21}{}", local_time(item.time), path));
  }
  if (as_json) print_json(json::object{{"trash", std::move(rows)}});
}

// The server renames a deleted folder to "NAME (deleted 0123abcd)" when its name is used again.
std::string without_deletion_labels(std::string path) {
  constexpr std::string_view kLabel = " (deleted ";
  constexpr std::size_t kLabelBytes = kLabel.size() + 9;
  path.push_back('/');
  for (std::size_t at = path.find(kLabel); at != std::string::npos; at = path.find(kLabel, at + 1)) {
    if (path.find(")/", at) == at + kLabelBytes - 1) path.erase(at, kLabelBytes);
  }
  path.pop_back();
  return path;
}

bool is_at_or_below(const std::string& path, const std::string& top) {
  return top.empty() || (path + "/").starts_with(top + "/");
}

// What the trash has of the target in folders that were renamed in that way.
Result<std::vector<remote::DiskEntry>> trash_of_earlier_folders(remote::Account& account, const Target& target) {
  TRY(auto items, account.trash(target.disk, ""));
  std::vector<remote::DiskEntry> found;
  for (remote::DiskEntry& item : items) {
    const std::string former = without_deletion_labels(item.path);
    if (former == item.path || is_at_or_below(item.path, target.path)) continue;
    if (!is_at_or_below(former, target.path)) {
      if (!is_at_or_below(target.path, former)) continue;
      item.path += target.path.substr(former.size());
      const auto history = account.history(target.disk, item.path);  // the server refuses that of a folder
      if (!history && history.error().code == Errc::not_found) continue;
      if (!history && history.error().code != Errc::invalid) return target.about(history.error());
      item.node.kind = history ? Kind::file : Kind::folder;
    }
    found.push_back(std::move(item));
  }
  return found;
}

// Says how to restore the target from such a folder, or else returns `otherwise`.
Error refer_to_earlier_folder(remote::Account& account, const Target& target, const Error& otherwise) {
  TRY(auto items, trash_of_earlier_folders(account, target));
  std::erase_if(items, [&](const remote::DiskEntry& item) {
    return without_deletion_labels(item.path) != target.path || !item.path.starts_with(target.prefix);
  });
  if (items.empty()) return target.about(otherwise);
  const std::string path = std::ranges::max(items, {}, &remote::DiskEntry::time).path.substr(target.prefix.size());
  return target.about(
      {Errc::conflict, fmt::format("A folder was deleted and made again. To restore from the earlier one, beside the "
                                   "new one, run: gabion-sync restore \"{}/{}\"",
                                   target.folder, local_spelling(path))});
}

// Judged by the size and the time, which some file systems round.
bool has_unsent_edit(const Target& target, const std::vector<Version>& versions) {
  std::error_code no_size, no_time;
  const std::uintmax_t size = std::filesystem::file_size(file_path(target.local_path), no_size);
  const auto time = std::filesystem::last_write_time(file_path(target.local_path), no_time);
  if (no_size || no_time) return false;
  const std::chrono::nanoseconds written = std::chrono::file_clock::to_sys(time).time_since_epoch();
  const std::chrono::microseconds rounding(written.count() % 10'000'000 == 0 ? 2'000'000 : 1);
  return std::ranges::none_of(versions, [&](const Version& each) {
    const std::chrono::nanoseconds stored(each.entry.node.attributes.mtime_ns);
    return each.number != 0 && each.entry.node.size == size && written - rounding < stored && stored < written + rounding;
  });
}

// The version with this number, or without one the newest whose content is not the current one's.
Result<Version> choose_version(remote::Account& account, const Target& target, const std::string& typed) {
  TRY(const std::vector<Version> versions, versions_of(account, target));
  if (typed.empty() && !versions.empty() && has_unsent_edit(target, versions)) {
    return target.about({Errc::conflict,
                         "Your copy differs from all versions on the server, so the previous one is unknown. Run \"gabion-sync "
                         "run --once\" and restore again, or choose one with --version."});
  }
  const std::optional<std::uint64_t> number = parse_u64(trim(typed));
  const auto chosen = std::ranges::find_if(versions, [&](const Version& each) {
    if (each.number == 0) return false;
    return typed.empty() ? each.entry.node.content != versions.front().entry.node.content : each.number == number;
  });
  if (chosen != versions.end()) return *chosen;
  if (typed.empty()) return target.about({Errc::not_found, "The file has no earlier version."});
  return target.about({Errc::not_found, fmt::format("There is no version \"{}\". \"gabion-sync history\" lists them.", typed)});
}

// Deleting a large folder takes a while, so its contents may have reached the trash as several items.
Result<> restore_from_trash(remote::Account& account, const Target& target) {
  constexpr WallMicros kOneDeletion = 600'000'000;
  TRY(auto items, account.trash(target.disk, target.path));
  std::erase_if(items, [](const remote::DiskEntry& item) { return item.is_name_reused; });
  if (items.empty()) {
    const Result<> restored = account.restore(target.disk, target.path, "");  // it may be inside a deleted folder
    if (restored) return {};
    if (restored.error().code != Errc::not_found) return target.about(restored.error());
    return refer_to_earlier_folder(account, target, {Errc::not_found, "It is neither on the server nor in the server's trash."});
  }
  const WallMicros deleted_at = std::ranges::max(items, {}, &remote::DiskEntry::time).time;
  std::ranges::sort(items, {}, &remote::DiskEntry::path);
  for (const remote::DiskEntry& item : items) {
    if (item.time + kOneDeletion < deleted_at) continue;
    const Result<> done = account.restore(target.disk, item.path, item.deletion);
    if (!done) return Error(done.error().code, fmt::format("{}: {}", item.path, done.error().message));
  }
  return {};
}

}  // namespace

Result<Exit> share_path(const Profile& profile, const Arguments& arguments) {
  remote::LinkOptions options;
  options.access = to_lower(trim(arguments.access));
  options.code = arguments.code;
  options.never_expires = equals_ignoring_case(trim(arguments.expires), "never");
  if (!arguments.expires.empty() && !options.never_expires) {
    TRY(const std::uint64_t seconds, parse_expiry(arguments.expires));
    options.expires = real_clock().wall() + seconds * 1'000'000;
  }
  TRY(const Target target, find_target(profile, arguments.path));
  const auto link = account_at(target.server).create_link(target.disk, target.path, options);
  if (!link && link.error().code == Errc::not_found && target.exists_locally()) {
    return target.about({Errc::not_found, "It is not on the server. \"gabion-sync why\" tells the reason."});
  }
  if (!link) return target.about(link.error());
  print_line(link->url);
  if (link->expires) print_line(fmt::format("The link expires on {}.", local_time(*link->expires)), stderr);
  return Exit::done;
}

Result<Exit> show_history(const Profile& profile, const Arguments& arguments) {
  TRY(const Target target, find_target(profile, arguments.path));
  remote::Account account = account_at(target.server);
  TRY(const auto live, find_live(account, target));
  if (!live || live->node.kind == Kind::file) {
    TRY(const std::vector<Version> versions, versions_of(account, target));
    if (!versions.empty()) {
      print_versions(versions, arguments.json);
      return Exit::done;
    }
  }
  TRY(auto items, account.trash(target.disk, target.path));
  TRY(const auto earlier, trash_of_earlier_folders(account, target));
  items.insert(items.end(), earlier.begin(), earlier.end());
  if (!live && items.empty()) return target.about({Errc::not_found, "The server has no history of it."});
  print_trash(items, arguments.json);
  return Exit::done;
}

Result<Exit> restore_path(const Profile& profile, const Arguments& arguments) {
  TRY(const Target target, find_target(profile, arguments.path));
  remote::Account account = account_at(target.server);
  TRY(auto live, find_live(account, target));
  if (live && arguments.version.empty() && !target.exists_locally()) {
    return target.about({Errc::conflict,
                         "It is still on the server. If you have deleted it here, run \"gabion-sync run --once\" and restore "
                         "again. Otherwise \"gabion-sync why\" tells why it is not here."});
  }
  if (live && live->node.kind == Kind::folder) {
    return refer_to_earlier_folder(
        account, target, {Errc::conflict, "The folder is not deleted. \"gabion-sync history\" lists what was deleted in it."});
  }
  std::optional<Version> version;
  if (live || !arguments.version.empty()) {
    TRY(version, choose_version(account, target, arguments.version));
  }
  if (!live) {
    TRY_OK(restore_from_trash(account, target));
    TRY(live, find_live(account, target));
  }
  if (version && live && version->entry.node.content != live->node.content) {
    const Result<> reverted = account.revert(target.disk, *live, version->entry.node.revision);
    if (!reverted) return target.about(reverted.error());
  }
  print_line(version ? fmt::format("Restored version {} of {}", version->number, target.local_path)
                     : "Restored " + target.local_path);
  mention_next_run(profile);
  return Exit::done;
}

}  // namespace gabion::sync::app
