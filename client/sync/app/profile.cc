#include "client/sync/app/profile.h"

#include <fmt/format.h>

#include "client/sync/app/typed.h"
#include "client/sync/file_path.h"
#include "client/sync/names.h"
#include "client/sync/platform/drive_space.h"
#include "client/sync/platform/rule_filter.h"
#include "client/sync/platform/system.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

constexpr std::size_t kSettingsBytesMax = 4 * MiB;
constexpr std::string_view kSettingsFile = "settings.toml";
constexpr std::string_view kKeysFile = kIsWindows ? "keys.dat" : "keys.toml";
constexpr std::string_view kSpareFile = "spare";

std::uint64_t spare_file_bytes(const DriveSpace& drive) { return std::min<std::uint64_t>(8 * MiB, drive.reserve() / 2); }

// The file may be a symbolic link, as managers of dotfiles make them.
Result<> load_file(const std::string& directory, std::string_view name, Settings& into) {
  TRY(const std::string path, resolve_path(join_path(directory, name)));
  auto text = read_whole_file(path, kSettingsBytesMax, path);
  if (!text) return text.error().code == Errc::not_found ? Result<>() : Error(Errc::invalid, text.error().message);
  if (name == kKeysFile) text = reveal_secret(*std::move(text));
  const Result<> parsed = text ? (name == kKeysFile ? parse_keys : parse_settings)(*text, into) : text.error();
  if (!parsed) return Error(Errc::invalid, fmt::format("Cannot use {}: {}", path, parsed.error().message));
  return {};
}

Result<> save_file(const std::string& directory, std::string_view name, std::string text) {
  if (name == kKeysFile) {
    TRY(text, protect_secret(std::move(text)));
  }
  if (text.size() > kSettingsBytesMax) return Error(Errc::too_large, "The settings would be larger than 4 MiB.");
  TRY(const std::string path, resolve_path(join_path(directory, name)));
  const auto saved = replace_whole_file(path, text);
  if (!saved) return Error(saved.error().code, fmt::format("Cannot save the settings: {}", saved.error().message));
  return {};
}

bool is_left_out(const std::string& path, const Filter& filter) {
  std::string part;
  for (const std::string_view name : split(path, '/')) {
    part = join_path(part, name);
    if (part == kPrivateFolder || filter.judge(part, true) != Verdict::included) return true;
  }
  return false;
}

}  // namespace

Result<Profile> Profile::open() {
  Profile profile;
  TRY(profile.config_, make_own_directory(OwnDirectory::settings));
  TRY(profile.state_, make_own_directory(OwnDirectory::state));
  return profile;
}

Result<Settings> Profile::load() const {
  Settings settings;
  settings.default_proxy = system_proxy();
  TRY_OK(load_file(config_, kSettingsFile, settings));
  TRY_OK(load_file(config_, kKeysFile, settings));
  return settings;
}

void Profile::keep_spare_room() const {
  const std::string path = join_path(state_, kSpareFile);
  const DriveSpace drive = drive_space(state_);
  const std::uint64_t bytes = spare_file_bytes(drive);
  if (bytes != 0 && drive.lacking(bytes) == 0 && !path_exists(path)) allocate_file(path, bytes);
}

Result<> Profile::update(const std::function<Result<>(Settings&)>& change) const {
  std::error_code ignored;
  if (const DriveSpace drive = drive_space(state_); drive.free < spare_file_bytes(drive))
    std::filesystem::remove(file_path(join_path(state_, kSpareFile)), ignored);
  TRY(const FileHandle lock, lock_file(state_ + "/settings.lock", IfLocked::wait));
  TRY(const Settings before, load());
  Settings after = before;
  TRY_OK(change(after));
  // The keys come first, so that a crash leaves no folder without its key.
  if (after.keys != before.keys) TRY_OK(save_file(config_, kKeysFile, render_keys(after)));
  const std::string text = render_settings(after);
  if (text != render_settings(before)) TRY_OK(save_file(config_, kSettingsFile, text));
  return {};
}

Result<std::string> Profile::save_certificate(std::string_view name, std::string pem) const {
  const std::string file = fmt::format("{}.pem", name);
  TRY_OK(save_file(config_, file, std::move(pem)));
  return join_path(config_, file);
}

Result<FileHandle> Profile::try_lock_daemon() const { return lock_file(state_ + "/daemon.lock", IfLocked::fail); }

Result<FileHandle> Profile::try_lock_state() const { return lock_file(state_ + "/state.lock", IfLocked::fail); }

Result<> Profile::check_left_out(const std::string& folder, const Filter& filter) const {
  std::string rules;
  for (const std::string* own : {&config_, &state_}) {
    if (path_below(*own, folder)) {
      return Error(Errc::invalid, fmt::format("gabion-sync keeps its own files in {}. Choose another folder.", *own));
    }
    const auto inside = path_below(folder, *own);
    if (inside && !is_left_out(*inside, filter)) rules += fmt::format("{}\"/{}\"", rules.empty() ? "" : " and ", *inside);
  }
  if (rules.empty()) return {};
  return Error(Errc::invalid, fmt::format("The folder contains the keys or databases of gabion-sync. To leave them out, put {} "
                                          "on lines of their own in {}/{}.",
                                          rules, folder, kSharedIgnoreFile));
}

std::string device_name(const Settings& settings) {
  if (!settings.device.empty()) return settings.device;
  const std::string host = host_name();
  return host.empty() ? "computer" : host;
}

}  // namespace gabion::sync::app
