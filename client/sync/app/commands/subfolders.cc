// subfolders: what selective sync can leave out, with sizes.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/disk_names.h"
#include "client/sync/app/commands/fit.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "client/sync/names.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

// Each folder costs two requests, so a level below the first is listed only if the whole list stays short.
constexpr std::size_t kSubfolderLevelsMax = 3, kNestedSubfoldersMax = 100;

struct ListedFolder {
  remote::Server server;
  FolderSettings folder;
};

Result<ListedFolder> find_listed_folder(const Settings& settings, const std::string& typed) {
  if (const auto found = find_folders(settings, typed)) {
    const FolderSettings& folder = settings.folders[found->front()];
    TRY(remote::Server server, settings.server(folder));
    return ListedFolder{std::move(server), folder};
  }
  TRY(const remote::Address address, find_disk(settings, typed, false));
  if (address.disk.empty()) return Error(Errc::invalid, "Give a synced folder, or an address that ends with a disk.");
  TRY(const std::vector<AccessKey> keys, keys_for(settings, address.origin));
  ListedFolder listed{settings.server(keys.front()), {}};
  listed.folder.disk = address.disk;
  if (!address.subfolder.empty()) {
    TRY(listed.folder.subfolder, parse_relative_path(address.subfolder));
  }
  return listed;
}

// The paths below `top`. Each folder is followed by those in it.
Result<std::vector<std::string>> find_subfolders(remote::Account& account, const std::string& disk, const std::string& top) {
  std::vector<std::string> all, level{""};
  for (std::size_t depth = 0; depth < kSubfolderLevelsMax; ++depth) {
    std::vector<std::string> next;
    const auto is_too_long = [&] { return depth > 0 && all.size() + next.size() > kNestedSubfoldersMax; };
    for (std::size_t i = 0; i < level.size() && !is_too_long(); ++i) {
      TRY(const auto children, account.subfolders(disk, level[i].empty() ? top : join_path(top, level[i])));
      for (const remote::DiskEntry& child : children)
        next.push_back(join_path(level[i], child.path.substr(child.path.rfind('/') + 1)));
    }
    if (is_too_long()) break;
    all.insert(all.end(), next.begin(), next.end());
    level = std::move(next);
  }
  std::ranges::sort(all, {}, [](const std::string& path) { return path + '/'; });
  return all;
}

}  // namespace

Result<Exit> list_subfolders(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  TRY(const ListedFolder listed, find_listed_folder(settings, arguments.path));
  const FolderSettings& folder = listed.folder;
  remote::Account account = account_at(listed.server);
  std::string top = folder.subfolder;
  if (!folder.subfolder_id.empty()) {
    TRY(top, disk_path(account, folder, {}));
  }
  TRY(const std::uint64_t total, account.size_of(folder.disk, top));
  TRY(const std::vector<std::string> paths, find_subfolders(account, folder.disk, top));
  json::array subfolders;
  for (const std::string& path : paths) {
    TRY(const std::uint64_t bytes, account.size_of(folder.disk, join_path(top, path)));
    const bool is_excluded =
        std::ranges::any_of(folder.excluded, [&](const std::string& other) { return path_below(other, path).has_value(); });
    subfolders.push_back(json::object{{"path", path}, {"bytes", bytes}, {"excluded", is_excluded}});
    if (!arguments.json) print_line(fmt::format("{:>10}  {}{}", format_size(bytes), path, is_excluded ? " (excluded)" : ""));
  }
  if (arguments.json) {
    json::object out{{"bytes", total}, {"subfolders", std::move(subfolders)}};
    if (const auto room = room_of(folder)) out["room_bytes"] = *room;
    print_json(out);
  } else {
    print_line(fmt::format("{:>10}  in all", format_size(total)));
  }
  return Exit::done;
}

}  // namespace gabion::sync::app
