// login, logout and disks.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "client/sync/app/commands/browser_login.h"
#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/disk_names.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/terminal.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

Result<remote::Login> read_login(const Arguments& arguments) {
  remote::Login login;
  login.tenant = trim(arguments.tenant);
  login.user = arguments.user;
  if (login.user.empty()) {
    TRY(login.user, read_answer("User, or TENANT/USER: ", Echo::on));
  }
  if (const std::size_t slash = login.user.find('/'); slash != std::string::npos) {
    login.tenant = trim(std::string_view(login.user).substr(0, slash));
    login.user.erase(0, slash + 1);
  }
  login.user = std::string(trim(login.user));
  if (login.user.empty()) return Error(Errc::invalid, "No user was given.");
  TRY(login.password, read_answer("Password: ", Echo::off));
  if (login.password.empty()) return Error(Errc::invalid, "No password was given.");
  TRY(const std::string code, read_answer("Two-factor authentication code (Enter if you have none): ", Echo::on));
  login.code = trim(code);
  return login;
}

Result<remote::DeviceKey> obtain_key(remote::Account account, const Arguments& arguments, const std::string& device) {
  if (arguments.browser) return log_in_with_browser(account, device);
  TRY(remote::Login login, read_login(arguments));
  login.device = device;
  return account.log_in(login);
}

json::array disks_json(const std::string& origin, const std::vector<remote::DiskInfo>& disks) {
  json::array out;
  for (const remote::DiskInfo& disk : disks) {
    out.push_back(json::object{{"name", disk.name},
                               {"url", origin + "/" + disk.name},
                               {"role", disk.role},
                               {"home", disk.is_home},
                               {"title", disk.title},
                               {"owner", disk.owner},
                               {"label", disk.label()},
                               {"shared", disk.is_shared},
                               {"kind", disk.is_file ? "file" : "folder"}});
  }
  return out;
}

void print_disks(const std::string& origin, const std::vector<remote::DiskInfo>& disks) {
  if (disks.empty()) print_line("You have no disks. An operator creates one with: gabion admin disk create NAME");
  std::size_t width = 0;
  for (const remote::DiskInfo& disk : disks) width = std::max(width, disk.name.size());
  for (const remote::DiskInfo& disk : disks) {
    print_line(fmt::format("{}/{:{}}  {}{}{}", origin, disk.name, width, disk.role, disk.is_home ? ", home" : "",
                           quoted_label(disk.name, disk.label())));
  }
}

// A key that the server does not accept needs no revoking.
Result<> revoke(const Settings& settings, const AccessKey& key) {
  const Result<> revoked = account_at(settings.server(key)).revoke_device();
  if (revoked || revoked.error().code == Errc::denied || revoked.error().code == Errc::not_found) return {};
  return Error(revoked.error().code, fmt::format("The key {} is removed from this computer, but is still valid: revoke it in the "
                                                 "web application. {}",
                                                 key.access_key, revoked.error().message));
}

}  // namespace

Result<Exit> log_in(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  TRY(const remote::Address address, find_server(settings, arguments.url));
  const std::string device = device_name(settings);
  AccessKey key;
  key.origin = address.origin;
  TRY(const remote::DeviceKey made, obtain_key(account_at(settings.server(key)), arguments, device));
  key.user = fmt::format("{}/{}", made.tenant, made.user);
  key.access_key = made.access_key;
  key.secret_key = made.secret_key;

  std::optional<AccessKey> replaced;
  TRY_OK(change_settings(profile, [&](Settings& next) -> Result<> {
    next.bind_folders_to_tenants();
    if (const AccessKey* earlier = next.login_at(key.origin, key.tenant())) replaced = *earlier;
    if (replaced) std::erase(next.keys, *replaced);
    next.keys.push_back(key);
    return {};
  }));
  if (const Result<> revoked = replaced ? revoke(settings, *replaced) : Result<>(); !revoked)
    print_error(revoked.error().message);

  TRY(const auto disks, account_at(settings.server(key)).list_disks());
  if (arguments.json) {
    print_json(json::object{
        {"server", key.origin}, {"user", made.user}, {"tenant", made.tenant}, {"disks", disks_json(key.origin, disks)}});
    return Exit::done;
  }
  print_line(fmt::format("Logged in as {}, with the device name \"{}\".", key.user, device));
  print_disks(key.origin, disks);
  return Exit::done;
}

Result<Exit> log_out(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  TRY(const remote::Address address, find_server(settings, arguments.url));
  TRY_OK(change_settings(profile, [&](Settings& next) -> Result<> {
    next.bind_folders_to_tenants();
    if (std::erase_if(next.keys, [&](const AccessKey& key) { return key.origin == address.origin; }) > 0) return {};
    return Error(Errc::not_found, fmt::format("You are not logged in to {}.", address.origin));
  }));
  Result<> revoked;
  for (const AccessKey& key : settings.keys) {
    if (key.origin != address.origin || !key.folder.empty()) continue;
    if (Result<> one = revoke(settings, key); !one) revoked = std::move(one);
  }
  TRY_OK(revoked);
  print_line(fmt::format("Logged out of {}. Your files stay where they are.", address.origin));
  return Exit::done;
}

Result<Exit> list_disks(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  TRY(const remote::Address address, find_server(settings, arguments.url));
  TRY(const std::vector<AccessKey> keys, keys_for(settings, address.origin));
  TRY(const auto disks, account_at(settings.server(keys.front())).list_disks());
  if (arguments.json) {
    print_json(json::object{{"disks", disks_json(address.origin, disks)}});
  } else {
    print_disks(address.origin, disks);
  }
  return Exit::done;
}

}  // namespace gabion::sync::app
