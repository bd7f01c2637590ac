// The commands that change the settings: add, remove, pause, resume, exclude, include, select and config.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/disk_names.h"
#include "client/sync/app/commands/fit.h"
#include "client/sync/app/commands/folder_changes.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/disk_title.h"
#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "client/sync/file_path.h"
#include "client/sync/mount/conversion.h"
#include "client/sync/platform/marker.h"
#include "client/sync/platform/rule_filter.h"
#include "client/sync/platform/system.h"
#include "common/encoding.h"
#include "common/rng.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace fs = std::filesystem;

// The server's address may change: see check_same_disk().
bool has_same_names(const FolderSettings& a, const FolderSettings& b) { return a.disk == b.disk && a.subfolder == b.subfolder; }

// Null for a path that is not synced yet.
Result<FolderSettings*> check_place(Settings& settings, const FolderSettings& wanted) {
  for (FolderSettings& other : settings.folders) {
    if (other.path == wanted.path && has_same_names(other, wanted)) return &other;
    if (other.path == wanted.path) {
      return Error(Errc::invalid, fmt::format("{} is synced with {}. Remove it first.", other.path, other.url()));
    }
    const bool is_inside = path_below(other.path, wanted.path).has_value();
    if (!is_inside && !path_below(wanted.path, other.path)) continue;
    return Error(Errc::invalid, fmt::format("{} {} the synced folder {}. Synced folders cannot be nested.", wanted.path,
                                            is_inside ? "is inside" : "contains", other.path));
  }
  if (settings.folders.size() == kFoldersMax)
    return Error(Errc::invalid, fmt::format("At most {} folders are synced.", kFoldersMax));
  return nullptr;
}

// The first key that can read the disk, or create it.
Result<AccessKey> choose_key(const Settings& settings, const remote::Address& address, bool may_create) {
  TRY(const std::vector<AccessKey> keys, keys_for(settings, address.origin));
  std::optional<Error> first;
  for (const AccessKey& key : keys) {
    remote::Account account = account_at(settings.server(key));
    Error error(Errc::invalid, "The address must end with a disk.");
    if (!address.disk.empty()) {
      const auto root = account.find(address.disk, "");
      if (root) return key;
      error = root.error();
      if (error.code == Errc::not_found && may_create) {
        const Result<> created = account.create_disk(address.disk);
        if (created) return key;
        error = created.error();
      } else if (error.code == Errc::not_found) {
        error.message += " To make it, add --create.";
      }
    }
    if (error.code == Errc::unavailable) return error;
    if (first) continue;
    if (const auto disks = account.list_disks()) error.message += your_disks(*disks);
    first = std::move(error);
  }
  return *first;
}

Result<std::string> find_subfolder(const remote::Server& server, const FolderSettings& folder, bool may_create) {
  remote::Account account = account_at(server);
  auto found = account.find(folder.disk, folder.subfolder);
  if (!found && found.error().code == Errc::not_found) {
    if (!may_create) {
      return Error(Errc::not_found, fmt::format("The disk has no folder \"{}\". To make it, add --create.", folder.subfolder));
    }
    TRY_OK(account.create_folder(folder.disk, folder.subfolder));
    found = account.find(folder.disk, folder.subfolder);
  }
  if (!found) return found.error();
  if (found->node.kind != Kind::folder) return Error(Errc::invalid, fmt::format("\"{}\" is not a folder.", folder.subfolder));
  return found->node.id;
}

// Of the folder as `add` would set it up. `known` is null for a new one.
Result<Fit> fit_after_adding(const remote::Server& server, const Arguments& arguments, const FolderSettings& wanted,
                             const FolderSettings* known) {
  const FolderSettings& folder = known != nullptr ? *known : wanted;
  const Flow flow = arguments.flow.value_or(folder.flow);
  const bool is_on_demand = arguments.on_demand || (folder.is_on_demand() && !arguments.plain);
  if (is_on_demand || flow == Flow::upload || flow == Flow::add) return Fit{0, drive_space(folder.path)};
  std::vector<std::string> excluded = folder.excluded;
  for (const std::string& typed : arguments.paths) {
    TRY(excluded.emplace_back(), parse_relative_path(disk_spelling(typed)));
  }
  return measure_fit(account_at(server), folder, std::move(excluded), !folder.is_on_demand());
}

std::string new_folder_id() {
  std::array<std::byte, 16> bytes{};
  SystemRng().fill(bytes);
  return hex_encode(bytes);
}

// Reads the rules of a folder that has no marker yet.
Result<> check_own_files(const Profile& profile, const FolderSettings& folder) {
  RuleFilter filter;
  filter.set_exclusions(folder.excluded);
  if (profile.check_left_out(folder.path, filter)) return {};
  const auto rules_in = [&](std::string_view name) {
    const auto text = read_whole_file(fmt::format("{}/{}", folder.path, name), kIgnoreFileBytesMax, name);
    return text ? *text : "";
  };
  TRY_OK(filter.load({.shared = rules_in(kSharedIgnoreFile), .local = rules_in(kLocalIgnoreFile)}));
  return profile.check_left_out(folder.path, filter);
}

Result<> mark_folder(const FolderSettings& folder) {
  std::error_code error;
  fs::create_directories(file_path(folder.path), error);
  if (error) return Error(Errc::invalid, fmt::format("Cannot create the folder {}: {}.", folder.path, error.message()));
  const Result<> marked = create_marker(folder.path, folder.id);
  if (!marked) return Error(marked.error().code, fmt::format("{}: {}", folder.path, marked.error().message));
  return {};
}

Result<> add_exclusion(FolderSettings& folder, const std::string& path) {
  if (path.empty()) return Error(Errc::invalid, "A synced folder cannot be excluded as a whole. Use pause or remove.");
  TRY_OK(parse_relative_path(path));
  if (is_ignore_file(path)) return Error(Errc::invalid, "A .gabionignore cannot be excluded, as its rules must apply.");
  if (std::ranges::any_of(folder.excluded, [&](const std::string& other) { return path_below(other, path).has_value(); }))
    return {};
  std::erase_if(folder.excluded, [&](const std::string& other) { return path_below(path, other).has_value(); });
  if (folder.excluded.size() == kExclusionsMax) return Error(Errc::invalid, "A folder has at most 1,000 exclusions.");
  folder.excluded.insert(std::ranges::lower_bound(folder.excluded, path), path);
  return {};
}

// A misspelled path would exclude nothing.
Result<> check_exists(const remote::Server& server, const FolderSettings& folder, const std::string& path) {
  if (path_exists(folder.path + "/" + local_spelling(path))) return {};
  remote::Account account = account_at(server);
  TRY(const std::string in_disk, disk_path(account, folder, path));
  const auto found = account.find(folder.disk, in_disk);
  if (found) return {};
  if (found.error().code != Errc::not_found && found.error().code != Errc::conflict) return found.error();
  return Error(Errc::not_found, fmt::format("\"{}\" is neither in {} nor on the server.", path, folder.path));
}

// A folder whose marker has moved from its path to that of `wanted` keeps its state. Returns its former path.
std::optional<std::string> follow_move(Settings& settings, const FolderSettings& wanted) {
  const auto marker = read_marker(wanted.path);
  const auto folder = marker ? std::ranges::find(settings.folders, *marker, &FolderSettings::id) : settings.folders.end();
  if (folder == settings.folders.end() || !has_same_names(*folder, wanted)) return std::nullopt;
  if (const auto former = read_marker(folder->path); former && *former == *marker) return std::nullopt;
  // check_place() stops at the folder itself, so it must have seen the others first.
  std::rotate(folder, folder + 1, settings.folders.end());
  return std::exchange(settings.folders.back().path, wanted.path);
}

Result<> check_not_moved_from_other_disk(const Settings& settings, const FolderSettings& wanted) {
  const auto marker = read_marker(wanted.path);
  const auto other = marker ? std::ranges::find(settings.folders, *marker, &FolderSettings::id) : settings.folders.end();
  if (other == settings.folders.end() || has_same_names(*other, wanted)) return {};
  if (const auto former = read_marker(other->path); former && *former == *marker) return {};
  return Error(Errc::invalid, fmt::format("{} was moved from {}, and belongs to {}. To sync it with another disk, first run: "
                                          "gabion-sync remove {}",
                                          wanted.path, other->path, other->url(), other->path));
}

Result<> remove_exclusion(FolderSettings& folder, const std::string& path) {
  const auto is_within = [&](const std::string& other) { return path.empty() || path_below(path, other).has_value(); };
  if (std::erase_if(folder.excluded, is_within) > 0) return {};
  for (const std::string& other : folder.excluded) {
    if (!path_below(other, path)) continue;
    return Error(Errc::invalid, fmt::format("\"{}\" is excluded as a whole. Include it, and exclude its other parts.", other));
  }
  return Error(Errc::not_found, fmt::format("\"{}\" is not excluded.", path));
}

// An on-demand folder has no marker: all that it has is in its state directory.
Result<> set_up_on_demand(const Arguments& arguments, bool has_volume, FolderSettings& folder) {
  const bool is_new = folder.id.empty();
  if (arguments.plain) folder.cache_bytes = 0;
  if (!folder.is_on_demand()) {
    if (!arguments.on_demand && arguments.cache) return Error(Errc::invalid, "--cache needs --on-demand.");
    if (!arguments.on_demand) return {};
    if (const auto marker = read_marker(folder.path); !is_new && !has_volume && (!marker || *marker != folder.id)) {
      return Error(Errc::invalid, fmt::format("{} lacks its marker. First run \"add\" without --on-demand.", folder.path));
    }
  }
  if (folder.flow == Flow::upload) return Error(Errc::invalid, "An on-demand folder cannot be upload-only.");
  if (folder.flow == Flow::add) return Error(Errc::invalid, "An on-demand folder cannot be add-only.");
  if (!folder.is_on_demand() || arguments.cache) {
    TRY(folder.cache_bytes, parse_cache_size(arguments.cache.value_or("20GB")));
  }
  if (!is_new) return {};
  if constexpr (!kIsWindows) TRY_OK(mount::prepare_mount_point(folder.path));
  folder.id = new_folder_id();
  return {};
}

std::string describe_export(const mount::Exported& exported) {
  const std::string kept = counted(exported.kept, "file");
  const std::string missing = exported.missing == 0 ? ""
                                                    : fmt::format(" {} names what is not here and may be lost: {}.",
                                                                  exported.missing_list, counted(exported.missing, "file"));
  if (exported.confirmation)
    return fmt::format("It keeps what was pinned or not uploaded: {}.{} The rest is on the server.", kept, missing);
  return fmt::format("It keeps all that was on this computer, as the server may lack it: {}.{} {}", kept, missing,
                     exported.confirmation.error().message);
}

// The state of a removed on-demand folder may have the only copy of a file. After a failure the folder is added again.
Result<std::string> keep_local_files(const Profile& profile, const FolderSettings& folder, const std::vector<AccessKey>& keys,
                                     const Result<remote::Server>& server) {
  Result<mount::Exported> exported;
  if constexpr (!kIsWindows) {
    const std::string directory = profile.directory_of(folder);
    if (const Result<> settled = mount::settle_conversion({directory, folder.path, folder.id, folder.disk, server}); !settled) {
      exported = settled.error();
    } else if (mount::has_volume(directory)) {
      exported = mount::export_local_files({directory, folder.path, folder.disk}, server);
    }
  }
  if (exported && !has_on_demand_state(profile, folder)) return describe_left_files(profile, folder);
  if (exported && exported->unsent == 0) return describe_export(*exported);
  if (exported) {
    return fmt::format("{} The server lacks the changes of {}. To upload them, add the folder again without --on-demand.",
                       describe_export(*exported), counted(exported->unsent, "file"));
  }
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    settings.folders.push_back(folder);
    settings.keys.insert(settings.keys.end(), keys.begin(), keys.end());
    return {};
  }));
  return Error(exported.error().code,
               fmt::format("The folder is not removed, as its files cannot be kept. {}", exported.error().message));
}

// The daemon has closed it.
void delete_state(const Profile& profile, const FolderSettings& folder) {
  std::error_code error;
  fs::remove_all(file_path(profile.directory_of(folder)), error);
  if (error) print_error(fmt::format("Cannot delete {}: {}.", profile.directory_of(folder), error.message()));
}

Result<Exit> set_paused(const Profile& profile, const Arguments& arguments, bool paused) {
  std::vector<std::string> paths;
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    TRY(const auto chosen, find_folders(settings, arguments.path));
    for (const std::size_t index : chosen) {
      settings.folders[index].paused = paused;
      paths.push_back(settings.folders[index].path);
    }
    return {};
  }));
  for (const std::string& path : paths) print_line(fmt::format("{} {}", paused ? "Paused" : "Resumed", path));
  if (!paused) mention_next_run(profile);
  return Exit::done;
}

// Returns the arguments that named any.
Result<std::set<std::string>> release_withheld(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  std::set<std::string> released;
  for (const std::string& typed : arguments.paths) {
    TRY(const FolderPath found, find_path(settings, typed));
    FolderSettings folder = settings.folders[found.folder];
    if (remove_exclusion(folder, found.path)) continue;  // the user means that, and its ignore files may come back
    const Response response = ask(profile, {Request::Command::release, folder.id, found.path});
    if (response && response->contains("released") && response->at("released") == true) released.insert(typed);
  }
  return released;
}

Result<Exit> change_exclusions(const Profile& profile, const Arguments& arguments, bool exclude) {
  std::vector<std::string> paths;
  std::set<std::string> released;
  if (!exclude) {
    TRY(released, release_withheld(profile, arguments));
  }
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    for (const std::string& typed : arguments.paths) {
      TRY(const FolderPath found, find_path(settings, typed));
      FolderSettings& folder = settings.folders[found.folder];
      if (exclude && std::ranges::count(folder.excluded, found.path) == 0) {
        TRY(const remote::Server server, settings.server(folder));
        TRY_OK(check_exists(server, folder, found.path));
      }
      const Result<> changed = exclude ? add_exclusion(folder, found.path) : remove_exclusion(folder, found.path);
      if (!changed && !released.contains(typed)) return changed;
      paths.push_back(fmt::format("{}/{}", folder.path, found.path));
    }
    return {};
  }));
  for (const std::string& path : paths) print_line(fmt::format("{} {}", exclude ? "Excluded" : "Included", path));
  mention_next_run(profile);
  return Exit::done;
}

Result<std::string> checked_ca_file(const std::string& typed) {
  constexpr std::size_t kBytesMax = 4 * MiB;
  TRY(std::string path, real_path(std::string(trim(typed))));
  TRY(const std::string text, read_whole_file(path, kBytesMax, path));
  if (text.find("CERTIFICATE-----") != std::string::npos) return path;
  return Error(Errc::invalid, fmt::format("{} has no PEM certificate. Convert one with: openssl x509 -inform der", path));
}

Result<std::string> shown_option(const Settings& settings, std::string_view name) {
  TRY(std::string value, settings.option(name));
  if (name.ends_with("-limit")) return value.empty() ? "off" : format_size(*parse_u64(value)) + "/s";
  if (name == "device") return device_name(settings);
  if (value.empty() && name == "proxy" && !settings.default_proxy.servers.empty()) return "(from the settings of Windows)";
  if (value.empty()) return name == "proxy" ? "(from the environment)" : "(only the system's)";
  if (const std::size_t at = value.rfind('@'); name == "proxy" && at != std::string::npos) {
    const std::size_t scheme = value.find("://"), start = scheme < at ? scheme + 3 : 0;
    value.replace(start, at - start, "***");
  }
  return value;
}

}  // namespace

Result<Exit> add_folder(const Profile& profile, const Arguments& arguments) {
  TRY(Settings current, profile.load());
  if (arguments.path.find("://") != std::string::npos) return Error(Errc::invalid, "The folder comes first: add DIR URL/DISK");
  FolderSettings wanted;
  TRY(wanted.path, real_path(arguments.path));
  if (!is_valid_utf8(wanted.path)) return Error(Errc::invalid, fmt::format("The path {} is not valid UTF-8.", wanted.path));
  TRY(const remote::Address address, find_disk(current, arguments.url, arguments.create));
  wanted.origin = address.origin;
  wanted.disk = address.disk;
  if (!address.subfolder.empty()) {
    TRY(wanted.subfolder, parse_relative_path(address.subfolder));
  }
  TRY_OK(check_not_moved_from_other_disk(current, wanted));
  follow_move(current, wanted);
  TRY(const FolderSettings* const known, check_place(current, wanted));
  const bool has_new_address = known != nullptr && known->origin != wanted.origin;
  TRY(AccessKey key, choose_key(current, address, arguments.create && !has_new_address));
  TRY_OK(known == nullptr ? check_nothing_left_out(wanted, current.server(key))
                          : check_repair(profile, *known, current.server(key)));
  if (has_new_address) TRY_OK(check_same_disk(profile, *known, current.server(key)));
  if (!wanted.subfolder.empty()) {
    TRY(wanted.subfolder_id, find_subfolder(current.server(key), wanted, arguments.create));
  }
  const Result<Fit> fit = fit_after_adding(current.server(key), arguments, wanted, known);
  if (arguments.dry_run) {
    if (!fit) return fit.error();
    arguments.json ? print_fit_as_json(*fit) : print_line(describe_fit(*fit));
    return Exit::done;
  }
  if (fit && !fit->fits()) print_error(describe_fit(*fit));

  std::optional<FolderSettings> before;
  std::optional<std::string> moved_from;
  remote::DiskInfo disk;
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    moved_from = follow_move(settings, wanted);
    TRY(FolderSettings * folder, check_place(settings, wanted));
    if (folder != nullptr) before = *folder;
    if (folder == nullptr) folder = &settings.folders.emplace_back(wanted);
    if (folder->subfolder_id != wanted.subfolder_id) {
      return Error(Errc::invalid,
                   fmt::format("{} is synced with another folder that had this name. Remove it first.", folder->path));
    }
    folder->origin = wanted.origin;
    if (has_new_address) folder->tenant = key.tenant();
    folder->flow = arguments.flow.value_or(folder->flow);
    for (const std::string& typed : arguments.paths) {
      TRY(const std::string path, parse_relative_path(disk_spelling(typed)));
      // It may be excluded before it is made.
      const Result<> exists = check_exists(settings.server(key), *folder, path);
      if (!exists) print_error(exists.error().message + " It is excluded all the same.");
      TRY_OK(add_exclusion(*folder, path));
    }
    TRY_OK(check_own_files(profile, *folder));
    const bool has_volume = has_on_demand_state(profile, *folder);
    TRY_OK(set_up_on_demand(arguments, has_volume, *folder));
    // A folder without its marker may be an empty mount point. With a new id it has no history, so nothing is deleted.
    if (const auto marker = read_marker(folder->path);
        !folder->is_on_demand() && !has_volume && (!before || !marker || *marker != folder->id)) {
      folder->id = new_folder_id();
      TRY_OK(mark_folder(*folder));
    }
    if (before) std::erase_if(settings.keys, [&](const AccessKey& other) { return other.folder == before->id; });
    if (const AccessKey* login = settings.login_at(key.origin); login == nullptr || login->access_key != key.access_key) {
      key.folder = folder->id;
      settings.keys.push_back(key);
    }
    wanted = *folder;
    const auto renewed = renew_title(profile, wanted, account_at(settings.server(key)));  // before the daemon reads it
    disk = renewed ? *renewed : known_title(profile, wanted);
    return {};
  }));
  const bool is_repaired = before && before->id != wanted.id;
  if (is_repaired) delete_state(profile, *before);
  if (before && !is_repaired && before->is_on_demand() != wanted.is_on_demand()) TRY_OK(await_conversion(profile, *before));
  print_line(fmt::format("{} is synced with {}{}", wanted.path, wanted.url(), quoted_label(disk.name, disk.label())));
  if (wanted.flow != Flow::both) print_line(fmt::format("It is {}.", kFlowNames.at(static_cast<std::size_t>(wanted.flow))));
  if (wanted.is_on_demand()) {
    print_line(fmt::format("It is mounted while gabion-sync runs, with a cache of {}.", format_size(wanted.cache_bytes)));
    if constexpr (!kIsWindows) {
      const Result<> usable = mount::check_fuse_device();
      if (!usable) print_error("This user cannot mount it yet. " + usable.error().message);
    }
  }
  if (before && has_new_address) print_line(fmt::format("The disk was at {}, and the folder keeps its state.", before->origin));
  if (moved_from) print_line(fmt::format("It was moved from {}, and keeps its state.", *moved_from));
  if (is_repaired) print_line("The folder's marker is repaired. Both sides are merged, and nothing is deleted.");
  mention_next_run(profile);
  return Exit::done;
}

Result<Exit> remove_folder(const Profile& profile, const Arguments& arguments) {
  TRY(const std::string path, real_path(arguments.path));
  FolderSettings removed;
  Result<remote::Server> server;
  std::vector<AccessKey> keys;
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    const auto folder = std::ranges::find_if(settings.folders, [&](const FolderSettings& each) {
      return each.path == path || each.path == arguments.path;  // a part of it may have become a symbolic link
    });
    if (folder == settings.folders.end()) return Error(Errc::not_found, fmt::format("{} is not a synced folder.", path));
    removed = *folder;
    server = settings.server(removed);
    settings.folders.erase(folder);
    const auto is_its_key = [&](const AccessKey& key) { return key.folder == removed.id; };
    std::ranges::copy_if(settings.keys, std::back_inserter(keys), is_its_key);
    std::erase_if(settings.keys, is_its_key);
    return {};
  }));
  TRY(const std::string kept, keep_local_files(profile, removed, keys, server));
  note_last_sync(profile, removed);
  delete_state(profile, removed);
  print_line(fmt::format("{} is not synced any more. {}", removed.path, kept));
  return Exit::done;
}

Result<Exit> pause_folders(const Profile& profile, const Arguments& arguments) { return set_paused(profile, arguments, true); }

Result<Exit> resume_folders(const Profile& profile, const Arguments& arguments) { return set_paused(profile, arguments, false); }

Result<Exit> exclude_paths(const Profile& profile, const Arguments& arguments) {
  return change_exclusions(profile, arguments, true);
}

Result<Exit> include_paths(const Profile& profile, const Arguments& arguments) {
  return change_exclusions(profile, arguments, false);
}

// One change, so that nothing is downloaded between an inclusion and the exclusion of a part of it.
Result<Exit> select_paths(const Profile& profile, const Arguments& arguments) {
  std::vector<std::string> excluded;
  TRY_OK(change_settings(profile, [&](Settings& settings) -> Result<> {
    TRY(const FolderPath found, find_path(settings, arguments.path));
    if (!found.path.empty()) return Error(Errc::invalid, fmt::format("{} is not a synced folder.", arguments.path));
    FolderSettings& folder = settings.folders[found.folder];
    for (const std::string& typed : arguments.included) {
      TRY(const std::string path, parse_relative_path(disk_spelling(typed)));
      TRY_OK(remove_exclusion(folder, path));
    }
    for (const std::string& typed : arguments.paths) {
      TRY(const std::string path, parse_relative_path(disk_spelling(typed)));
      TRY(const remote::Server server, settings.server(folder));
      if (std::ranges::count(folder.excluded, path) == 0) TRY_OK(check_exists(server, folder, path));
      TRY_OK(add_exclusion(folder, path));
    }
    excluded = folder.excluded;
    return {};
  }));
  print_line(excluded.empty() ? "Nothing is excluded." : fmt::format("Excluded: {}", fmt::join(excluded, ", ")));
  mention_next_run(profile);
  return Exit::done;
}

Result<Exit> configure(const Profile& profile, const Arguments& arguments) {
  std::string name = to_lower(trim(arguments.name));
  std::ranges::replace(name, '_', '-');
  if (arguments.value) {
    std::string value = *arguments.value;
    if (name == "ca-file" && !trim(value).empty()) {
      TRY(value, checked_ca_file(value));
    }
    TRY_OK(change_settings(profile, [&](Settings& settings) { return settings.set_option(name, value); }));
  }
  TRY(const Settings settings, profile.load());
  if (!name.empty()) TRY_OK(settings.option(name));
  for (const std::string_view each : kOptionNames) {
    if (name.empty() || name == each) print_line(fmt::format("{:16}{}", each, *shown_option(settings, each)));
  }
  return Exit::done;
}

}  // namespace gabion::sync::app
