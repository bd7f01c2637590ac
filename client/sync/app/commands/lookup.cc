#include "client/sync/app/commands/lookup.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <iterator>
#include <numeric>
#include <set>
#include <utility>

#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "client/sync/file_path.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace fs = std::filesystem;

std::optional<FolderPath> path_in_folders(const Settings& settings, const std::string& absolute) {
  for (std::size_t i = 0; i < settings.folders.size(); ++i) {
    if (auto path = path_below(settings.folders[i].path, absolute)) return FolderPath{i, disk_spelling(*path)};
  }
  return std::nullopt;
}

std::string trimmed_variable(const char* name) {
  const char* value = std::getenv(name);
  const std::string_view text = value != nullptr ? value : "";
  return std::string(trim(text.substr(0, text.find_first_of("\r\n"))));
}

Result<remote::Address> only_server(const Settings& settings) {
  std::set<std::string> origins;
  for (const AccessKey& key : settings.keys) origins.insert(key.origin);
  if (origins.size() == 1) return remote::Address{*origins.begin(), ""};
  if (origins.empty()) return Error(Errc::denied, "You are not logged in. Run: gabion-sync login URL");
  return Error(Errc::invalid, fmt::format("Name one of the servers: {}", fmt::join(origins, ", ")));
}

}  // namespace

Error no_folders() { return {Errc::not_found, "No folder is synced. Add one with: gabion-sync add DIR URL/DISK"}; }

Result<std::string> real_path(const std::string& typed) {
  if (typed.empty()) return Error(Errc::invalid, "A path is empty.");
  return resolve_path(expand_home(typed, home_directory()));
}

Result<FolderPath> find_path(const Settings& settings, const std::string& typed) {
  if (settings.folders.empty()) return no_folders();
  TRY(const std::string real, real_path(typed));
  // A symbolic link in a folder stands for itself.
  const fs::path path = file_path(expand_home(typed, home_directory()));
  std::error_code error;
  const fs::file_status kind = fs::symlink_status(path, error);
  if (fs::is_symlink(kind)) {
    TRY(const std::string parent, real_path(path.has_parent_path() ? path_text(path.parent_path()) : "."));
    if (auto found = path_in_folders(settings, path_text(file_path(parent) / path.filename()))) return *std::move(found);
  }
  if (auto found = path_in_folders(settings, real)) return *std::move(found);
  if (settings.folders.size() == 1 && path.is_relative() && !fs::exists(kind)) {
    if (auto relative = parse_relative_path(disk_spelling(typed))) return FolderPath{0, *std::move(relative)};
  }
  return Error(Errc::not_found, fmt::format("{} is not in a synced folder.", real));
}

Result<std::vector<std::size_t>> find_folders(const Settings& settings, const std::string& typed) {
  if (settings.folders.empty()) return no_folders();
  std::vector<std::size_t> all(settings.folders.size());
  std::iota(all.begin(), all.end(), 0);
  if (typed.empty()) return all;
  TRY(const std::string real, real_path(typed));
  const auto found = path_in_folders(settings, real);
  if (!found) return Error(Errc::not_found, fmt::format("{} is not a synced folder.", real));
  return std::vector{found->folder};
}

Result<remote::Address> find_server(const Settings& settings, const std::string& typed) {
  if (typed.empty()) return only_server(settings);
  TRY(remote::Address secure, remote::parse_address(typed));
  if (typed.find("://") != std::string::npos) return secure;
  TRY(remote::Address plain, remote::parse_address(fmt::format("http://{}", trim(typed))));
  const auto is_known = [&](const remote::Address& address) {
    return std::ranges::find(settings.keys, address.origin, &AccessKey::origin) != settings.keys.end();
  };
  if (is_known(secure)) return secure;
  if (is_known(plain)) return plain;
  const auto answers = [&](const remote::Address& address) {
    AccessKey anonymous;
    anonymous.origin = address.origin;
    const auto disks = account_at(settings.server(anonymous)).list_disks();
    return disks || disks.error().code != Errc::unavailable;
  };
  return remote::is_loopback(secure.origin) && answers(plain) ? plain : secure;
}

Result<std::vector<AccessKey>> keys_for(const Settings& settings, const std::string& origin) {
  std::vector<AccessKey> keys;
  if (const AccessKey* login = settings.login_at(origin)) keys.push_back(*login);
  AccessKey given;
  given.origin = origin;
  given.access_key = trimmed_variable("AWS_ACCESS_KEY_ID");
  given.secret_key = trimmed_variable("AWS_SECRET_ACCESS_KEY");
  const std::string both = given.access_key + given.secret_key;
  const bool is_complete = !given.access_key.empty() && !given.secret_key.empty() && printable(both) == both;
  const bool is_temporary = !trimmed_variable("AWS_SESSION_TOKEN").empty();
  if (is_complete && !is_temporary) keys.push_back(given);
  std::ranges::copy_if(settings.keys, std::back_inserter(keys),
                       [&](const AccessKey& key) { return key.origin == origin && !key.folder.empty(); });
  if (!keys.empty()) return keys;
  if (is_temporary) return Error(Errc::denied, "Temporary credentials (AWS_SESSION_TOKEN) would expire. Use gabion-sync login.");
  return Error(Errc::denied, fmt::format("You are not logged in. Run \"gabion-sync login {}\", or set AWS_ACCESS_KEY_ID and "
                                         "AWS_SECRET_ACCESS_KEY.",
                                         origin));
}

const Clock& real_clock() {
  static const RealClock kClock;
  return kClock;
}

remote::Account account_at(remote::Server server) { return {std::move(server), real_clock()}; }

Result<std::string> disk_path(remote::Account& account, const FolderSettings& folder, const std::string& path) {
  if (folder.subfolder_id.empty()) return path;
  const auto top = account.find_node(folder.disk, folder.subfolder_id);
  if (!top && top.error().code != Errc::not_found) return top.error();
  if (!top && !path.empty()) return Error(Errc::not_found, fmt::format("{} was deleted. Restore it first.", folder.url()));
  const std::string& subfolder = top ? top->path : folder.subfolder;
  return path.empty() ? subfolder : subfolder + "/" + path;
}

Result<> change_settings(const Profile& profile, const std::function<Result<>(Settings&)>& change) {
  TRY_OK(profile.update(change));
  TRY_OK(ask(profile, {Request::Command::reload}));
  return {};
}

bool is_daemon_running(const Profile& profile) { return ask_daemon(profile, {Request::Command::status}).has_value(); }

void mention_next_run(const Profile& profile) {
  if (!is_daemon_running(profile)) print_line("gabion-sync is not running. To sync, run: gabion-sync run");
}

}  // namespace gabion::sync::app
