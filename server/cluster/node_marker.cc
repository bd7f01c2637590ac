#include "server/cluster/node_marker.h"

#include <fmt/format.h>
#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "common/disk/devices.h"
#include "common/disk/mounts.h"
#include "common/text.h"

namespace gabion::serve {
namespace {

constexpr const char* kServiceFolder = "/var/lib/gabion-node";  // as in conf/gabion.service
constexpr const char* kServiceConfig = "/etc/gabion/gabion.toml";
constexpr std::string_view kDrivePathsSuffix = "drives";

std::string marker_text(const ClusterId& cluster) { return cluster.to_hex() + "\n"; }

std::string marker_name(const Config& config) { return std::filesystem::path(config.cluster_marker).filename(); }

Result<std::string> read_marker(const Config& config) {
  TRY(const auto folder, open_marker_folder(config));
  return read_file(*folder, marker_name(config), KiB);
}

// One on each line.
Result<std::string> read_drive_paths(const Config& config) {
  TRY(const auto folder, open_marker_folder(config));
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

bool runs_as_service() {
  const char* const folders = std::getenv("STATE_DIRECTORY");  // from systemd
  return folders != nullptr && std::ranges::count(split(folders, ':'), std::string_view(kServiceFolder)) != 0;
}

}  // namespace

std::string host_state_folder(const Config& config) {
  if (!config.cluster_marker.empty()) return std::filesystem::path(absolute_form(config.cluster_marker)).parent_path();
  const char* const state = std::getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return fmt::format("{}/gabion", state);
  const std::string home = home_folder();
  return home.starts_with('/') ? home + "/.local/state/gabion" : std::string();
}

Result<std::unique_ptr<PosixDisk>> open_marker_folder(const Config& config) {
  auto folder = PosixDisk::open_root(std::filesystem::path(config.cluster_marker).replace_filename("."));
  if (!folder) return folder.error().as(Errc::invalid);  // the folder itself may be on a disk that is not mounted
  return folder;
}

std::string name_beside_marker(const Config& config, std::string_view suffix) {
  return fmt::format("{}.{}", marker_name(config), suffix);
}

Result<void> check_node_marker(const Config& config, const std::optional<ClusterId>& of_drives) {
  if (config.cluster_marker.empty()) return {};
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
  if (config.cluster_marker.empty()) return {};
  const auto text = read_marker(config);
  if (!text && text.error().code != Errc::not_found) return text.error();
  TRY(const auto folder, open_marker_folder(config));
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
  if (config.cluster_marker.empty() || !read_marker(config) || !temporary_file_system(config.cluster_marker).empty()) return true;
  const auto is_beside = [own = locate_directory(config.cluster_marker).file_system](const std::string& path) {
    return locate_directory(path).file_system == own;
  };
  return !is_beside("/") && std::ranges::any_of(config.drives, is_beside);
}

}  // namespace gabion::serve
