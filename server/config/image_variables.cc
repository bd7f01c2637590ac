#include "server/config/image_variables.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "chunkserver/identity.h"
#include "common/disk/mounts.h"
#include "common/text_file.h"
#include "server/config/local_server.h"

namespace gabion::serve {
namespace {

// As in conf/container/Containerfile.
constexpr std::string_view kImageDrive = "/data", kImageAdminListen = "0.0.0.0:9001";
constexpr std::string_view kBitnamiDrive = "/bitnami/minio/data";  // as in conf/container/minio
constexpr std::string_view kProgramOfImage = "/usr/local/bin/gabion-ready", kUsualConfig = "/etc/gabion/gabion.toml";

bool is_present(const std::filesystem::path& path) {
  std::error_code ignored;
  return std::filesystem::exists(path, ignored);
}

const char* getenv_without_image(const char* name) {
  const char* const value = std::getenv(name);
  if (value == nullptr) return nullptr;
  const std::string_view variable = name;
  const bool is_of_image =
      (variable == "GABION_DRIVES" && value == kImageDrive) || (variable == "GABION_ADMIN_LISTEN" && value == kImageAdminListen);
  return is_of_image ? nullptr : value;
}

// A message for each file that the systemd service would read.
std::vector<std::string> unread_files(const std::string& config_file) {
  constexpr const char* kEnvironment = "/etc/gabion/environment";
  std::vector<std::string> out;
  if (config_file.empty() && is_present(kUsualConfig)) {
    out.push_back(fmt::format("{0} is not read: set GABION_CONFIG={0}, or remove the file", kUsualConfig));
  }
  const auto text = read_text_file(kEnvironment, MiB);
  if (const auto name = text ? unset_variable_in(*text) : std::nullopt) {
    out.push_back(fmt::format("{} is not read: set {} in the container's environment, or remove the file", kEnvironment, *name));
  }
  return out;
}

}  // namespace

Result<void> check_image_variables(Config& config, const std::string& file, const Flags& flags,
                                   const std::vector<Preset>& presets) {
  if (!is_present(kProgramOfImage)) return {};
  // Only volumes outlast a container. A drive is the last choice, as the folder has private keys.
  if (const std::filesystem::path usual = Config().acme_state;
      config.acme_state == usual && !is_present(usual) && !is_mount_point(usual.parent_path())) {
    const std::string on_drive = config.drives.front() + "/.acme";
    config.acme_state = is_mount_point("/state") && !is_present(on_drive) ? "/state/acme" : on_drive;
  }
  const auto is_drive = [](const std::filesystem::path& folder) { return is_present(folder / chunkserver::kIdentityFile); };
  for (const std::string_view usual : {kImageDrive, kBitnamiDrive}) {
    if (!is_drive(usual) || std::ranges::any_of(config.drives, is_drive)) continue;
    return Error(Errc::invalid, fmt::format("{0} has a node's data, but the configured drives are new. Start on {0} and use "
                                            "`gabion admin drive add`, or detach that volume to start over",
                                            usual));
  }
  const bool is_new_on_image_drive = std::ranges::count(config.drives, kImageDrive) != 0 && !is_drive(kImageDrive);
  for (const std::string& unread : unread_files(file)) {
    if (is_new_on_image_drive && !flags.contains("drives")) return Error(Errc::invalid, unread);
    config.warnings.push_back(unread);
  }
  const auto own = load(file, flags, getenv_without_image, presets);
  if (!own) return {};  // the file relies on the variables
  const auto conflict = [&](std::string_view variable, std::string_view value, std::string_view key) {
    return fmt::format(
        "{0}={1}, which the container image sets, overrides `{2}` in {3}. Set {0} to the value that you want, and "
        "remove `{2}` from the file",
        variable, value, key, file);
  };
  const bool names_address = own->origins.at("admin.listen") != "default";
  if (names_address && config.admin_listen == kImageAdminListen && own->config.admin_listen != kImageAdminListen) {
    config.warnings.push_back(conflict("GABION_ADMIN_LISTEN", kImageAdminListen, "admin.listen"));
  }
  const auto folder = [](const std::string& path) { return std::filesystem::path(path + "/").lexically_normal(); };
  if (own->config.drives.empty() || std::ranges::equal(own->config.drives, config.drives, {}, folder, folder)) return {};
  if (is_new_on_image_drive) return Error(Errc::invalid, conflict("GABION_DRIVES", kImageDrive, "drives"));
  config.warnings.push_back(
      fmt::format("`drives` in {} is ignored: this node's data is in {}, from GABION_DRIVES. Keep that "
                  "volume, and add other drives with `gabion admin drive add`",
                  file, kImageDrive));
  return {};
}

}  // namespace gabion::serve
