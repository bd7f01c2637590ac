// What the user has set up: options, synced folders and access keys, and their form in TOML. Plain data and pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/node.h"
#include "client/sync/platform/system_proxy.h"
#include "client/sync/remote/server.h"
#include "common/result.h"

namespace gabion::sync::app {

inline constexpr std::size_t kFoldersMax = 32;
inline constexpr std::size_t kExclusionsMax = 1000;  // of a folder
inline constexpr std::array<std::string_view, 5> kOptionNames = {"upload-limit", "download-limit", "proxy", "ca-file", "device"};
// In the order of Flow.
inline constexpr std::array<std::string_view, 4> kFlowNames = {"two-way", "download-only", "upload-only", "add-only"};

struct FolderSettings {
  std::string id;    // in the folder's marker, and the name of its state directory
  std::string path;  // absolute, without symbolic links
  std::string origin;
  std::string disk;
  bool paused = false;
  std::vector<std::string> excluded;
  std::string tenant = {};  // whose login it uses; empty: that of the latest login
  Flow flow = Flow::both;
  std::string subfolder_id = {};  // of the node that is synced; empty: the whole disk
  std::string subfolder = {};     // its path, as the last sync saw it
  std::uint64_t cache_bytes = 0;  // of an on-demand folder

  bool is_on_demand() const { return cache_bytes != 0; }
  std::string disk_url() const { return origin + "/" + disk; }
  std::string url() const { return subfolder.empty() ? disk_url() : disk_url() + "/" + subfolder; }
  bool operator==(const FolderSettings&) const = default;
};

struct AccessKey {
  std::string origin;
  std::string folder;  // the id of the folder that was added with this key; empty for the key of a login
  std::string user;
  std::string access_key;
  std::string secret_key;
  std::string_view tenant() const { return std::string_view(user).substr(0, user.find('/')); }
  bool operator==(const AccessKey&) const = default;
};

struct Settings {
  std::uint64_t upload_limit = 0;  // bytes a second
  std::uint64_t download_limit = 0;
  std::string proxy;
  SystemProxy default_proxy;  // is not saved
  std::string ca_file;
  std::map<std::string, std::string> trusted;  // by origin: the PEM file that replaces ca_file for that server
  std::string device;                          // empty: the host name
  std::vector<FolderSettings> folders;
  std::vector<AccessKey> keys;

  // An empty value restores the default.
  Result<> set_option(std::string_view name, std::string_view value);
  Result<std::string> option(std::string_view name) const;

  // These return null if there is none.
  const AccessKey* login_at(std::string_view origin, std::string_view tenant = {}) const;  // the latest
  const AccessKey* key_of(const FolderSettings& folder) const;
  // Before the logins change: a disk of the same name at another tenant is another disk.
  void bind_folders_to_tenants();

  remote::Server server(const AccessKey& key) const;
  // Errc::denied if the folder has no key.
  Result<remote::Server> server(const FolderSettings& folder) const;

  bool operator==(const Settings&) const = default;
};

// settings.toml has everything but the keys, and keys.toml the keys.
Result<> parse_settings(std::string_view text, Settings& into);
Result<> parse_keys(std::string_view text, Settings& into);
std::string render_settings(const Settings& settings);
std::string render_keys(const Settings& settings);

}  // namespace gabion::sync::app
