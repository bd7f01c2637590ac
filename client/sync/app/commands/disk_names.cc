#include "client/sync/app/commands/disk_names.h"

#include <fmt/format.h>

#include <algorithm>

#include "client/sync/app/commands/lookup.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

// A title may have slashes. The subfolder of each result is the rest of `path`.
std::vector<remote::Address> disks_titled(const std::vector<remote::DiskInfo>& disks, std::string_view path) {
  const std::string lower = to_lower(path) + "/";
  std::vector<remote::Address> found;
  for (const bool with_owner : {true, false}) {
    for (const remote::DiskInfo& disk : disks) {
      const std::string prefix = to_lower(with_owner ? disk.label() : disk.title) + "/";
      if (lower.starts_with(prefix))
        found.push_back({{}, disk.name, std::string(path.substr(std::min(prefix.size(), path.size())))});
    }
    if (!found.empty()) break;
  }
  return found;
}

// Errc::not_found if no disk has the title; the message then lists the disks.
Result<remote::Address> find_titled(remote::Account& account, const std::string& origin, std::string_view path) {
  TRY(std::vector<remote::DiskInfo> disks, account.list_disks());
  std::vector<remote::Address> found = disks_titled(disks, path);
  if (found.empty()) return Error(Errc::not_found, your_disks(disks));
  found.front().origin = origin;
  if (found.size() == 1) return found.front();
  std::erase_if(disks, [&](const auto& disk) { return std::ranges::count(found, disk.name, &remote::Address::disk) == 0; });
  return Error(Errc::invalid, "Several disks have this title. Use the name of one of them." + your_disks(disks));
}

}  // namespace

std::string quoted_label(std::string_view address, std::string_view label) {
  return fmt::format("/{}", address).ends_with(fmt::format("/{}", label)) ? "" : fmt::format(" \"{}\"", label);
}

std::string your_disks(const std::vector<remote::DiskInfo>& disks) {
  std::string out;
  for (const remote::DiskInfo& disk : disks) {
    out += (out.empty() ? " Your disks are: " : ", ") + disk.name + quoted_label(disk.name, disk.label());
  }
  return out;
}

Result<remote::Address> find_disk(const Settings& settings, const std::string& typed, bool is_new) {
  const std::string text(trim(typed.substr(0, typed.find_last_not_of("\r\n") + 1)));
  const std::size_t scheme_end = text.find("://"), slash = text.find('/', scheme_end == text.npos ? 0 : scheme_end + 3);
  const bool is_bare = scheme_end == text.npos && slash == text.npos;
  const std::string path = is_bare ? text : text.substr(std::min(text.find_first_not_of('/', slash), text.size()));
  const Result<remote::Address> server = find_server(settings, is_bare ? "" : text.substr(0, slash));
  const auto keys = server ? keys_for(settings, server->origin) : server.error();
  if (!keys || path.empty()) return find_server(settings, typed);

  Result<remote::Address> named = remote::parse_address(server->origin + "/" + path);
  if (named && is_new && !is_bare) return named;
  for (const AccessKey& key : named ? *keys : std::vector<AccessKey>()) {
    const auto root = account_at(settings.server(key)).find(named->disk, "");
    if (root || root.error().code == Errc::unavailable) return named;
  }
  remote::Account account = account_at(settings.server(keys->front()));
  Result<remote::Address> titled = find_titled(account, server->origin, path);
  if (titled || titled.error().code == Errc::invalid || titled.error().code == Errc::unavailable) return titled;
  if (named) return is_bare ? find_server(settings, typed) : named;
  return titled.error().code == Errc::not_found ? named.error().followed_by(titled.error().message) : titled.error();
}

}  // namespace gabion::sync::app
