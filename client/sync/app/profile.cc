#include "client/sync/app/profile.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <pwd.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "client/sync/app/typed.h"
#include "client/sync/names.h"
#include "client/sync/platform/rule_filter.h"
#include "common/disk/disk.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kSettingsBytesMax = 4 * MiB;
constexpr std::string_view kSettingsFile = "settings.toml";
constexpr std::string_view kKeysFile = "keys.toml";

// The XDG specification says to ignore a relative path.
Result<std::string> make_own_directory(const char* variable, std::string_view below_home) {
  const char* given = std::getenv(variable);
  const fs::path base = given != nullptr && *given == '/' ? fs::path(given) : fs::path(home_directory()) / below_home;
  if (!base.is_absolute()) return Error(Errc::invalid, fmt::format("Set HOME or {} to an absolute path.", variable));
  const fs::path path = base / "gabion-sync";
  std::error_code error;
  fs::create_directories(base, error);
  if (!error && ::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST) error.assign(errno, std::generic_category());
  const fs::path real = error ? path : fs::canonical(path, error);
  if (error) return errno_error(error.value(), "Cannot create", path.native());
  return real.native();
}

Result<FileHandle> lock_file(const std::string& path, int flags) {
  FileHandle file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!file || ::flock(file.get(), LOCK_EX | flags) != 0) return errno_error(errno, "Cannot lock", path);
  return file;
}

// The file may be a symbolic link, as managers of dotfiles make them.
fs::path settings_path(const std::string& directory, std::string_view name) {
  std::error_code error;
  const fs::path path = fs::path(directory) / name;
  const fs::path real = fs::canonical(path, error);
  return error ? path : real;
}

Result<> load_file(const fs::path& path, Result<> (*parse)(std::string_view, Settings&), Settings& into) {
  TRY(const auto disk, PosixDisk::open_root(path.parent_path()));
  const auto text = read_file(*disk, path.filename(), kSettingsBytesMax);
  if (!text && text.error().code == Errc::not_found) return {};
  const Result<> parsed = text ? parse(*text, into) : text.error();
  if (!parsed) return Error(Errc::invalid, fmt::format("Cannot use {}: {}", path.native(), parsed.error().message));
  return {};
}

// The file gets the mode 0600.
Result<> save_file(const fs::path& path, const std::string& text) {
  if (text.size() > kSettingsBytesMax) return Error(Errc::too_large, "The settings would be larger than 4 MiB.");
  TRY(const auto disk, PosixDisk::open_root(path.parent_path()));
  const auto saved = replace_file(*disk, path.filename(), text);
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
  TRY(profile.config_, make_own_directory("XDG_CONFIG_HOME", ".config"));
  TRY(profile.state_, make_own_directory("XDG_STATE_HOME", ".local/state"));
  return profile;
}

Result<Settings> Profile::load() const {
  Settings settings;
  TRY_OK(load_file(settings_path(config_, kSettingsFile), parse_settings, settings));
  TRY_OK(load_file(settings_path(config_, kKeysFile), parse_keys, settings));
  return settings;
}

Result<> Profile::update(const std::function<Result<>(Settings&)>& change) const {
  TRY(const FileHandle lock, lock_file(state_ + "/settings.lock", 0));
  TRY(const Settings before, load());
  Settings after = before;
  TRY_OK(change(after));
  // The keys come first, so that a crash leaves no folder without its key.
  if (after.keys != before.keys) TRY_OK(save_file(settings_path(config_, kKeysFile), render_keys(after)));
  const std::string text = render_settings(after);
  if (text != render_settings(before)) TRY_OK(save_file(settings_path(config_, kSettingsFile), text));
  return {};
}

Result<FileHandle> Profile::try_lock_daemon() const { return lock_file(state_ + "/daemon.lock", LOCK_NB); }

Result<FileHandle> Profile::try_lock_state() const { return lock_file(state_ + "/state.lock", LOCK_NB); }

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

std::string home_directory() {
  if (const char* home = std::getenv("HOME"); home != nullptr && *home != '\0') return home;
  const passwd* user = ::getpwuid(::getuid());
  return user != nullptr ? user->pw_dir : "";
}

std::string device_name(const Settings& settings) {
  if (!settings.device.empty()) return settings.device;
  std::array<char, 65> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 && name[0] != '\0' ? name.data() : "computer";
}

}  // namespace gabion::sync::app
