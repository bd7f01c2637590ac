#include "client/sync/app/settings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include <algorithm>
#include <initializer_list>
#include <sstream>
#include <utility>

#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

constexpr std::size_t kDeviceBytesMax = 64;

Error invalid_setting(std::string message) { return {Errc::invalid, std::move(message)}; }

Error unknown_option(std::string_view name) {
  return invalid_setting(fmt::format("There is no setting \"{}\". There are {}.", name, fmt::join(kOptionNames, ", ")));
}

Result<std::string> parse_proxy(std::string_view text) {
  const std::string lower = to_lower(text);
  if (lower == "off" || lower == "none") return "none";
  const std::size_t scheme_end = lower.find("://");
  const std::string scheme = scheme_end == std::string::npos ? "http" : lower.substr(0, scheme_end);
  const bool is_known = scheme == "http" || scheme == "https" || scheme == "socks5" || scheme == "socks5h";
  if (!is_known || lower.ends_with("://") || lower.find(' ') != std::string::npos) {
    return invalid_setting("A proxy is a URL such as http://proxy.example.com:3128, or \"none\".");
  }
  return std::string(text);
}

Result<toml::table> parse_toml(std::string_view text) {
  try {
    return toml::parse(text);
  } catch (const toml::parse_error& error) {
    return invalid_setting(fmt::format("Line {}: {}.", error.source().begin.line, error.description()));
  }
}

Result<std::vector<const toml::table*>> tables_of(const toml::node& node, std::string_view name,
                                                  std::initializer_list<std::string_view> members) {
  if (!node.is_array_of_tables()) return invalid_setting(fmt::format("\"{0}\" must be written as [[{0}]].", name));
  std::vector<const toml::table*> tables;
  for (const toml::node& each : *node.as_array()) {
    for (const auto& member : *each.as_table()) {
      if (std::ranges::find(members, member.first.str()) != members.end()) continue;
      return invalid_setting(fmt::format("[[{}]] has no member \"{}\".", name, member.first.str()));
    }
    tables.push_back(each.as_table());
  }
  return tables;
}

std::string text_in(const toml::table& table, std::string_view name) { return table[name].value_or(std::string()); }

Result<FolderSettings> parse_folder(const toml::table& table) {
  FolderSettings folder;
  folder.id = text_in(table, "id");
  folder.path = text_in(table, "path");
  if (folder.id.size() != 32 || !hex_decode(folder.id))
    return invalid_setting("The id of a folder must be 32 hexadecimal digits.");
  if (!is_absolute_path(folder.path) || folder.path.find('\0') != std::string::npos) {
    return invalid_setting("The path of a folder must be absolute.");
  }
  TRY(const remote::Address address, remote::parse_address(text_in(table, "url")));
  if (address.disk.empty() || !address.subfolder.empty()) return invalid_setting("The url of a folder must end with a disk.");
  folder.origin = address.origin;
  folder.disk = address.disk;
  folder.tenant = text_in(table, "tenant");
  if (table["subfolder"] || table["subfolder-id"]) {
    TRY(folder.subfolder, parse_relative_path(text_in(table, "subfolder")));
    folder.subfolder_id = hex_decode(text_in(table, "subfolder-id")).value_or("");
    if (folder.subfolder_id.empty()) return invalid_setting("A subfolder needs the \"subfolder-id\" that \"add\" writes.");
  }
  if (table["direction"]) {
    const auto* const name = std::ranges::find(kFlowNames, text_in(table, "direction"));
    if (name == kFlowNames.end()) return invalid_setting(fmt::format("\"direction\" is one of {}.", fmt::join(kFlowNames, ", ")));
    folder.flow = static_cast<Flow>(name - kFlowNames.begin());
  }
  if (table["on-demand-cache"]) {
    TRY(folder.cache_bytes, parse_cache_size(text_in(table, "on-demand-cache")));
  }
  if (table["paused"] && !table["paused"].is_boolean()) return invalid_setting("\"paused\" must be true or false.");
  folder.paused = table["paused"].value_or(false);
  if (!table["excluded"]) return folder;
  const toml::array* excluded = table["excluded"].as_array();
  if (excluded == nullptr || excluded->size() > kExclusionsMax) {
    return invalid_setting("\"excluded\" must be a list of at most 1,000 paths.");
  }
  for (const toml::node& each : *excluded) {
    TRY(std::string path, parse_relative_path(each.value_or(std::string())));
    folder.excluded.push_back(std::move(path));
  }
  return folder;
}

Result<> parse_folders(const toml::node& node, std::vector<FolderSettings>& folders) {
  TRY(const auto tables, tables_of(node, "folder",
                                   {"id", "path", "url", "paused", "excluded", "tenant", "direction", "subfolder", "subfolder-id",
                                    "on-demand-cache"}));
  if (tables.size() > kFoldersMax) return invalid_setting(fmt::format("There are more than {} folders.", kFoldersMax));
  for (const toml::table* table : tables) {
    TRY(FolderSettings folder, parse_folder(*table));
    for (const FolderSettings& other : folders) {
      if (other.id == folder.id || path_below(other.path, folder.path) || path_below(folder.path, other.path)) {
        return invalid_setting(fmt::format("The folders {} and {} overlap or have the same id.", other.path, folder.path));
      }
    }
    folders.push_back(std::move(folder));
  }
  return {};
}

Result<> parse_trusted(const toml::node& node, std::map<std::string, std::string>& trusted) {
  TRY(const auto tables, tables_of(node, "trusted", {"server", "ca-file"}));
  for (const toml::table* table : tables) {
    TRY(const remote::Address address, remote::parse_address(text_in(*table, "server")));
    trusted[address.origin] = text_in(*table, "ca-file");
  }
  return {};
}

std::string toml_text(std::string_view comment, const toml::table& table) {
  std::ostringstream out;
  out << "# " << comment << "\n\n" << toml::toml_formatter(table, toml::format_flags::allow_unicode_strings) << '\n';
  return out.str();
}

}  // namespace

Result<> Settings::set_option(std::string_view name, std::string_view value) {
  value = trim(value);
  if (printable(value) != value) return invalid_setting("A setting must be UTF-8 without control characters.");
  if (name == "upload-limit") {
    TRY(upload_limit, parse_rate(value));
  } else if (name == "download-limit") {
    TRY(download_limit, parse_rate(value));
  } else if (name == "proxy") {
    TRY(proxy, parse_proxy(value));
  } else if (name == "ca-file") {
    ca_file = value;
  } else if (name == "device") {
    if (value.size() > kDeviceBytesMax || value.find('/') != std::string_view::npos) {
      return invalid_setting("The name of a device has at most 64 bytes and no slash.");
    }
    device = value;
  } else {
    return unknown_option(name);
  }
  return {};
}

Result<std::string> Settings::option(std::string_view name) const {
  if (name == "upload-limit") return upload_limit == 0 ? "" : std::to_string(upload_limit);
  if (name == "download-limit") return download_limit == 0 ? "" : std::to_string(download_limit);
  if (name == "proxy") return proxy;
  if (name == "ca-file") return ca_file;
  if (name == "device") return device;
  return unknown_option(name);
}

const AccessKey* Settings::login_at(std::string_view origin, std::string_view tenant) const {
  const auto found = std::find_if(keys.rbegin(), keys.rend(), [&](const AccessKey& key) {
    return key.origin == origin && key.folder.empty() && (tenant.empty() || key.tenant() == tenant);
  });
  return found == keys.rend() ? nullptr : &*found;
}

const AccessKey* Settings::key_of(const FolderSettings& folder) const {
  const auto found = std::ranges::find(keys, folder.id, &AccessKey::folder);
  return found == keys.end() ? login_at(folder.origin, folder.tenant) : &*found;
}

void Settings::bind_folders_to_tenants() {
  for (FolderSettings& folder : folders) {
    if (const AccessKey* const key = key_of(folder); key != nullptr && key->folder.empty()) folder.tenant = key->tenant();
  }
}

remote::Server Settings::server(const AccessKey& key) const {
  remote::Server out;
  out.origin = key.origin;
  out.access_key = key.access_key;
  out.secret_key = key.secret_key;
  out.ca_file = trusted.contains(key.origin) ? trusted.at(key.origin) : ca_file;
  out.proxy = proxy.empty() ? default_proxy.for_origin(key.origin) : proxy;
  return out;
}

Result<remote::Server> Settings::server(const FolderSettings& folder) const {
  const AccessKey* key = key_of(folder);
  if (key == nullptr) {
    const std::string tenant = folder.tenant.empty() ? "" : " --tenant " + printable(folder.tenant);
    return Error(Errc::denied, fmt::format("You are logged out. Run: gabion-sync login {}{}", folder.origin, tenant),
                 {.reason = "InvalidAccessKeyId"});  // as for a revoked key
  }
  remote::Server out = server(*key);
  out.origin = folder.origin;
  return out;
}

Result<> parse_settings(std::string_view text, Settings& into) {
  TRY(const toml::table table, parse_toml(text));
  for (const auto& member : table) {
    const std::string_view name = member.first.str();
    if (name == "folder") {
      TRY_OK(parse_folders(member.second, into.folders));
    } else if (name == "trusted") {
      TRY_OK(parse_trusted(member.second, into.trusted));
    } else if (const auto* number = member.second.as_integer()) {
      TRY_OK(into.set_option(name, std::to_string(number->get())));
    } else if (const auto* value = member.second.as_string()) {
      TRY_OK(into.set_option(name, value->get()));
    } else {
      return invalid_setting(fmt::format("The value of \"{}\" must be in quotes.", name));
    }
  }
  return {};
}

Result<> parse_keys(std::string_view text, Settings& into) {
  TRY(const toml::table table, parse_toml(text));
  if (!table.contains("key")) return {};
  TRY(const auto tables, tables_of(*table.get("key"), "key", {"server", "folder", "user", "access-key", "secret-key"}));
  for (const toml::table* key : tables) {
    TRY(const remote::Address address, remote::parse_address(text_in(*key, "server")));
    into.keys.push_back({.origin = address.origin,
                         .folder = text_in(*key, "folder"),
                         .user = text_in(*key, "user"),
                         .access_key = text_in(*key, "access-key"),
                         .secret_key = text_in(*key, "secret-key")});
  }
  return {};
}

std::string render_settings(const Settings& settings) {
  toml::table table;
  for (const std::string_view name : kOptionNames) {
    if (const std::string value = *settings.option(name); !value.empty()) table.insert(name, value);
  }
  toml::array trusted;
  for (const auto& [origin, file] : settings.trusted) trusted.push_back(toml::table{{"server", origin}, {"ca-file", file}});
  if (!trusted.empty()) table.insert("trusted", std::move(trusted));
  toml::array folders;
  for (const FolderSettings& folder : settings.folders) {
    toml::array excluded;
    for (const std::string& path : folder.excluded) excluded.push_back(path);
    toml::table entry{
        {"id", folder.id}, {"path", folder.path}, {"url", folder.disk_url()}, {"paused", folder.paused}, {"excluded", excluded}};
    if (!folder.tenant.empty()) entry.insert("tenant", folder.tenant);
    if (folder.flow != Flow::both) entry.insert("direction", kFlowNames.at(static_cast<std::size_t>(folder.flow)));
    if (!folder.subfolder_id.empty()) {
      entry.insert("subfolder", folder.subfolder);
      entry.insert("subfolder-id", hex_encode(as_bytes(folder.subfolder_id)));
    }
    if (folder.is_on_demand()) entry.insert("on-demand-cache", std::to_string(folder.cache_bytes));
    folders.push_back(std::move(entry));
  }
  if (!folders.empty()) table.insert("folder", std::move(folders));
  return toml_text("The commands of gabion-sync rewrite this file.", table);
}

std::string render_keys(const Settings& settings) {
  toml::array keys;
  for (const AccessKey& key : settings.keys) {
    keys.push_back(toml::table{{"server", key.origin},
                               {"folder", key.folder},
                               {"user", key.user},
                               {"access-key", key.access_key},
                               {"secret-key", key.secret_key}});
  }
  toml::table table;
  if (!keys.empty()) table.insert("key", std::move(keys));
  return toml_text("The access keys of gabion-sync. Keep this file secret.", table);
}

}  // namespace gabion::sync::app
