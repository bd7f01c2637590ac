#include "server/cluster/node_marker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "chunkserver/identity.h"
#include "common/crypto/digest.h"
#include "common/disk/devices.h"
#include "common/disk/mounts.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::serve {
namespace {

constexpr const char* kServiceFolder = "/var/lib/gabion-node";  // as in conf/gabion.service
constexpr const char* kServiceConfig = "/etc/gabion/gabion.toml";
constexpr std::string_view kDrivePathsSuffix = "drives";

std::string marker_text(const ClusterId& cluster) { return cluster.to_hex() + "\n"; }

std::string marker_name(const Config& config) { return std::filesystem::path(config.cluster_marker).filename(); }

Result<std::string> read_marker(const Config& config) {
  TRY(const auto folder, open_host_folder(config));
  return read_file(*folder, marker_name(config), KiB);
}

// One on each line.
Result<std::string> read_drive_paths(const Config& config) {
  TRY(const auto folder, open_host_folder(config));
  return read_file(*folder, name_beside_marker(config, kDrivePathsSuffix), MiB);
}

std::string absolute_form(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::absolute(path, ignored);
}

bool is_same_path(const std::string& given, std::string_view known) {
  std::error_code absent;
  return absolute_form(given) == known || std::filesystem::equivalent(given, known, absent);
}

bool has_listed_drive(const Config& config) {
  const auto listed = read_drive_paths(config);
  return listed && std::ranges::find_first_of(config.drives, split(*listed, '\n'), is_same_path) != config.drives.end();
}

// systemd sets no HOME for a service of root.
std::string home_folder() {
  if (const char* const home = std::getenv("HOME")) return home;
  std::string buffer(16 * KiB, '\0');
  passwd entry{}, *found = nullptr;
  (void)::getpwuid_r(::geteuid(), &entry, buffer.data(), buffer.size(), &found);
  return found == nullptr ? "" : found->pw_dir;
}

std::string hashed_name(std::string_view kind, std::vector<std::string> paths) {
  for (std::string& path : paths) path = (std::filesystem::path(absolute_form(path)) / "").lexically_normal();
  std::ranges::sort(paths);
  return fmt::format("{}-{}", kind,
                     hex_encode(as_bytes(sha256(as_bytes(fmt::format("{}", fmt::join(paths, "\n")))).substr(0, 8))));
}

// Two lines: the directory's path within its file system, and where that is mounted. Unlike a device or a UUID, they stay the
// same after a reboot and a reformatting. In a container, only the first shows that the host's mount is missing.
std::string mount_text(const std::string& drive) {
  const MountedPath mount = find_mount(absolute_form(drive));
  const std::filesystem::path inner = mount.source + "/" + mount.path.substr(mount.point.size());
  return fmt::format("{}\n{}\n", inner.lexically_normal().string(), mount.point);
}

// A file system that is mounted over a former trial is no failure.
bool has_lost_mount(std::string_view recorded, std::string_view now) {
  const auto before = split(recorded, '\n'), after = split(now, '\n');
  return before.size() >= 2 && before[0] != after[0] && after[1].size() <= before[1].size();
}

Result<void> check_mounts(const Config& config) {
  const std::string path = host_state_folder(config);
  const auto folder = PosixDisk::open_root(path);
  if (!folder) return {};
  std::vector<std::string> drives, files;
  for (const std::string& drive : config.drives) {
    const std::string name = hashed_name("mount", {drive});
    if (const auto text = read_file(**folder, name, 16 * KiB); !text || !has_lost_mount(*text, mount_text(drive))) continue;
    drives.push_back(drive);
    files.push_back(fmt::format("{}/{}", path, name));
  }
  if (drives.empty()) return {};
  return Error(Errc::invalid, fmt::format("all drives are empty, and {} had a node's data on another file system: check that the "
                                          "drives are mounted. To start a new node here, delete {}",
                                          fmt::join(drives, ", "), fmt::join(files, " ")));
}

// A drive that is absent keeps its record.
Result<void> record_mounts(const Config& config, Disk& folder) {
  for (const std::string& drive : config.drives) {
    if (::access(fmt::format("{}/{}", drive, chunkserver::kIdentityFile).c_str(), F_OK) != 0) continue;
    const std::string name = hashed_name("mount", {drive}), text = mount_text(drive);
    if (const auto known = read_file(folder, name, 16 * KiB); !known || *known != text) TRY_OK(replace_file(folder, name, text));
  }
  return {};
}

bool runs_as_service() {
  const char* const folders = std::getenv("STATE_DIRECTORY");  // from systemd
  return folders != nullptr && std::ranges::count(split(folders, ':'), std::string_view(kServiceFolder)) != 0;
}

}  // namespace

std::string host_state_folder(const Config& config) {
  if (!config.cluster_marker.empty()) return std::filesystem::path(absolute_form(config.cluster_marker)).parent_path();
  const char* const state = std::getenv("XDG_STATE_HOME");
  const bool has_state = state != nullptr && *state == '/';
  const std::string base = has_state ? state : home_folder();
  const std::string folder = base + (has_state ? "/gabion" : "/.local/state/gabion");
  const auto holds_it = [&folder](const std::string& drive) { return is_stored_within(folder, absolute_form(drive)); };
  return base.starts_with('/') && std::ranges::none_of(config.drives, holds_it) ? folder : std::string();
}

Result<std::unique_ptr<PosixDisk>> open_host_folder(const Config& config) {
  const std::string path = host_state_folder(config);
  if (path.empty()) return Error(Errc::invalid, "neither XDG_STATE_HOME nor HOME names a folder outside the drives");
  if (std::error_code ignored; config.cluster_marker.empty() && std::filesystem::create_directories(path, ignored)) {
    std::filesystem::permissions(path, std::filesystem::perms::owner_all, ignored);
  }
  auto folder = PosixDisk::open_root(path);
  if (!folder) return folder.error().as(Errc::invalid);  // the folder itself may be on a disk that is not mounted
  return folder;
}

std::string name_beside_marker(const Config& config, std::string_view suffix) {
  return fmt::format("{}.{}", marker_name(config), suffix);
}

std::string host_mark_name(const Config& config) {
  return config.cluster_marker.empty() ? hashed_name("run", config.drives) : name_beside_marker(config, "run");
}

Result<void> check_node_marker(const Config& config, const std::optional<ClusterId>& of_drives) {
  if (config.cluster_marker.empty()) return of_drives ? Result<void>() : check_mounts(config);
  TRY_OK(check_outlasts_service(config.cluster_marker));
  const auto text = read_marker(config);
  if (!text) {
    if (of_drives || text.error().code == Errc::not_found) return {};
    return text.error().within("cluster.marker cannot be read").as(Errc::invalid);
  }
  if (of_drives && *text == marker_text(*of_drives)) return {};
  return Error(Errc::invalid,
               fmt::format("{}: check that the right drives are mounted and listed, also those of `drive add`. A second node on "
                           "this machine needs its own cluster.marker. To replace the node with these drives, delete {}",
                           of_drives ? "the drives belong to another cluster than this machine's node"
                                     : "all drives are empty, but this machine already has a node",
                           config.cluster_marker));
}

Result<void> write_node_marker(const Config& config, const ClusterId& cluster) {
  if (config.cluster_marker.empty()) {
    // A home that cannot be written is common. RunMarks logs it, and the doctor warns.
    if (const auto folder = open_host_folder(config)) (void)record_mounts(config, **folder);
    return {};
  }
  const auto text = read_marker(config);
  if (!text && text.error().code != Errc::not_found) return text.error();
  TRY(const auto folder, open_host_folder(config));
  if (!text) TRY_OK(replace_file(*folder, marker_name(config), marker_text(cluster)));
  std::string paths;
  for (const std::string& drive : config.drives) paths += absolute_form(drive) + "\n";
  if (const auto listed = read_drive_paths(config); listed && *listed == paths) return {};
  return replace_file(*folder, name_beside_marker(config, kDrivePathsSuffix), paths);
}

void adopt_service_marker(Config& config, const std::string& config_file) {
  if (!config.cluster_marker.empty()) return;
  config.cluster_marker = fmt::format("{}/marker", kServiceFolder);
  const bool has_service_config = is_same_path(config_file, kServiceConfig) && ::access(kServiceFolder, W_OK) == 0;
  if (!runs_as_service() && !has_service_config && !has_listed_drive(config)) config.cluster_marker.clear();
}

bool could_create_cluster(const Config& config) {
  if (config.cluster_create == "no" || !config.cluster_join.empty()) return false;
  const std::string folder = host_state_folder(config);
  const auto has_record = [&folder](const std::string& drive) {
    return ::access(fmt::format("{}/{}", folder, hashed_name("mount", {drive})).c_str(), R_OK) == 0;
  };
  const bool remembers = config.cluster_marker.empty() ? std::ranges::any_of(config.drives, has_record) : !!read_marker(config);
  if (!remembers || !temporary_file_system(folder).empty()) return true;
  const auto is_beside = [own = locate_directory(folder).file_system](const std::string& path) {
    return locate_directory(path).file_system == own;
  };
  return !is_beside("/") && std::ranges::any_of(config.drives, is_beside);
}

}  // namespace gabion::serve
