#include "server/config/local_server.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <memory>
#include <vector>

#include "chunkserver/identity.h"
#include "common/bytes.h"
#include "common/disk/disk.h"
#include "common/log.h"
#include "common/pki/server_certificate.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "gateway/http/address.h"
#include "server/config/addresses.h"
#include "server/config/admin_port_note.h"
#include "server/config/minio_variables.h"
#include "server/keys/environment.h"
#include "server/keys/kept_text.h"
#include "server/keys/opened_drives.h"
#include "server/keys/recovery_code.h"
#include "server/keys/secrets.h"

namespace gabion::serve {
namespace {

using FileVariables = std::multimap<std::string, std::string>;
using KeyPair = std::pair<std::string, std::string>;

constexpr std::size_t kEnvironmentFileMax = 1 * MiB;
constexpr const char* kNotedDrive = "DRIVE";
constexpr const char* kNotedKey = "NODE_KEY";

std::string note_path(uid_t user, std::uint16_t port) { return fmt::format("/dev/shm/gabion-credentials-{}-{}", user, port); }

Result<FileVariables> read_environment_file(const std::string& path) {
  const auto text = read_text_file(path, kEnvironmentFileMax);
  if (!text && text.error().code != Errc::not_found) return text.error();
  return parse_environment_file(text ? *text : "");
}

// The last one of a name counts.
auto lookup_in(const FileVariables& variables) {
  return [&variables](const char* name) -> const char* {
    return variables.contains(name) ? std::prev(variables.upper_bound(name))->second.c_str() : nullptr;
  };
}

std::string installed_config() {
  for (const char* path : {"/etc/gabion/gabion.toml", "/usr/local/etc/gabion/gabion.toml"}) {
    if (::access(path, F_OK) == 0 || errno == EACCES) return path;
  }
  return {};
}

Result<FileVariables> variables_beside(const std::string& config_file) {
  if (config_file.empty()) return FileVariables();
  return read_environment_file(std::filesystem::path(config_file).replace_filename("environment"));
}

// This program's variables override those of the file.
Result<Loaded> load_local(const std::string& config_file, const FileVariables& variables) {
  return load(config_file, {}, [&](const char* name) {
    const char* own = std::getenv(name);
    return own != nullptr ? own : lookup_in(variables)(name);
  });
}

Result<Loaded> load_named_or_installed(const std::string& config_file) {
  const std::string file = config_file.empty() ? installed_config() : config_file;
  const auto variables = variables_beside(file);
  return load_local(file, variables ? *variables : FileVariables());
}

// The users whose notes about the admin port are trusted: the caller, and the owners of the server's drives.
std::vector<uid_t> server_users(const std::vector<std::string>& drives) {
  std::vector<uid_t> users{::geteuid()};
  for (const std::string& drive : drives) {
    struct stat status{};
    if (::stat(drive.c_str(), &status) == 0 && std::ranges::count(users, status.st_uid) == 0) users.push_back(status.st_uid);
  }
  return users;
}

// A configuration that the user has named means that node, and not whichever has its port now.
std::optional<std::vector<std::string>> pins_of_running(const std::string& config_file, const Config& config,
                                                        const std::string& host, std::uint16_t port) {
  return noted_pins(host, port, server_users(config.drives), config_file.empty() ? std::vector<std::string>() : config.drives);
}

// For a server whose note is missing or not trusted.
std::vector<std::string> configured_pins(const Config& config) {
  std::vector<std::string> files = config.tls_certificates, pins;
  if (const auto directory = gateway::http::Address::parse(config.acme_directory)) {
    files.push_back(fmt::format("{}/{}.certificate.pem", config.acme_state, directory->host));
  }
  for (const std::string& file : files) {
    const auto chain = read_text_file(file, kEnvironmentFileMax);
    if (auto pin = pki::public_key_pin(chain ? *chain : "")) pins.push_back(*std::move(pin));
  }
  return pins;
}

bool may_have(const std::string& drive, std::string_view file) {
  return ::access(fmt::format("{}/{}", drive, file).c_str(), F_OK) == 0 || errno != ENOENT;
}

bool was_formatted(const std::string& drive) { return may_have(drive, chunkserver::kIdentityFile); }

Result<KeyPair> placeholder_if_sealed(Result<KeyPair> keys) {
  return !keys && keys.error().is(kNeedsMasterKey) ? KeyPair("SEALED", "SEALED") : std::move(keys);
}

// Anybody can create files in /dev/shm, so only one that belongs to its user counts.
FileVariables read_note(uid_t user, std::uint16_t port) {
  const std::string path = note_path(user, port);
  struct stat status{};
  if (::lstat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) || status.st_uid != user) return {};
  const auto noted = read_environment_file(path);
  return noted ? *noted : FileVariables();
}

LocalNode noted_node(const std::string& config_file, std::uint16_t admin_port) {
  LocalNode node{config_file.empty() ? read_note(::geteuid(), admin_port) : FileVariables(), {}, admin_port};
  for (const auto& [name, value] : node.variables) {
    if (name == kNotedDrive) node.drives.push_back(value);
  }
  return node;
}

Result<LocalNode> configured_node(const std::string& config_file, std::uint16_t admin_port) {
  const bool is_named = !config_file.empty() || std::getenv("GABION_DRIVES") != nullptr;
  const std::string file = is_named ? config_file : installed_config();
  TRY(FileVariables variables, variables_beside(file));
  auto loaded = load_local(file, variables);
  if (!loaded) return loaded.error().as(Errc::invalid);
  TRY(const net::ListenAddress address, listen_address(loaded->config.admin_listen));
  if (!is_named && address.port != admin_port) return Error(Errc::not_found, "the installed server has another port");
  return LocalNode{std::move(variables), loaded->config.drives, admin_port};
}

}  // namespace

FileVariables parse_environment_file(std::string_view text) {
  constexpr std::string_view kExport = "export ";
  FileVariables variables;
  for (std::string_view line : split(text, '\n')) {
    line = strip(line);
    if (line.starts_with(kExport)) line.remove_prefix(kExport.size());
    const std::size_t equals = line.find('=');
    if (equals == std::string_view::npos || line.starts_with('#') || line.starts_with(';')) continue;
    std::string_view value = strip(line.substr(equals + 1));
    const bool is_quoted = value.size() >= 2 && value.front() == value.back() && (value.front() == '"' || value.front() == '\'');
    if (is_quoted) value = value.substr(1, value.size() - 2);
    variables.emplace(strip(line.substr(0, equals)), value);
  }
  return variables;
}

std::string local_admin_endpoint(const std::string& config_file) {
  const auto loaded = load_named_or_installed(config_file);
  const auto address = listen_address(loaded ? loaded->config.admin_listen : "");
  if (!loaded || !address || address->port == 0) return {};
  std::string host = address->host.empty() || address->host == "0.0.0.0" ? "127.0.0.1" : address->host;
  if (host.find(':') != std::string::npos) host = host == "::" ? "[::1]" : "[" + host + "]";
  const auto noted = pins_of_running(config_file, loaded->config, address->host, address->port);
  const bool speaks_tls = noted ? !noted->empty() : loaded->config.speaks_tls();
  return fmt::format("{}://{}:{}", speaks_tls ? "https" : "http", host, address->port);
}

std::vector<std::string> local_pins(const std::string& config_file, const std::string& host, std::uint16_t admin_port) {
  const auto loaded = load_named_or_installed(config_file);
  const Config config = loaded ? loaded->config : Config();
  if (auto noted = pins_of_running(config_file, config, host, admin_port)) return *std::move(noted);
  const auto address = listen_address(config.admin_listen);
  const bool is_its_port = address && address->port == admin_port && local_host_word(address->host) == local_host_word(host);
  return is_its_port ? configured_pins(config) : std::vector<std::string>();
}

std::optional<std::string> unset_variable_in(std::string_view text) {
  std::map<std::string, std::string> last;
  for (const auto& [name, value] : parse_environment_file(text)) last[name] = value;
  for (const auto& [name, value] : last) {
    const char* const own = std::getenv(name.c_str());
    if (name.starts_with("GABION_") && value != (own != nullptr ? own : "")) return name;
  }
  return std::nullopt;
}

Result<KeyPair> credentials_of(const LocalNode& node) {
  TRY(const auto access, secret_from_environment("GABION_ROOT_ACCESS_KEY", lookup_in(node.variables)));
  TRY(const auto secret, secret_from_environment("GABION_ROOT_SECRET_KEY", lookup_in(node.variables)));
  if (access && secret) return KeyPair(*access, *secret);
  std::vector<SecretKey> lent;
  for (const uid_t user : server_users(node.drives)) {
    const FileVariables noted = read_note(user, node.admin_port);
    const char* const text = lookup_in(noted)(kNotedKey);
    if (const auto key = parse_recovery_code(text != nullptr ? text : "")) lent.push_back(*key);
  }
  const bool has_file = std::ranges::any_of(node.drives, [](const auto& drive) { return may_have(drive, kCredentialsFile); });
  TRY(const OpenedDrives drives, OpenedDrives::at(has_file ? node.drives : std::vector<std::string>(), lent));
  const std::string kept = read_kept(drives.disks(), kCredentialsFile, drives.key()).value_or("");
  if (const std::size_t colon = kept.find(':'); colon != std::string::npos)
    return KeyPair(kept.substr(0, colon), kept.substr(colon + 1));
  if (!node.drives.empty() && std::ranges::none_of(node.drives, was_formatted)) {
    return Error(Errc::conflict, fmt::format("the server has never run, or its drives are not mounted: {} is no drive yet. "
                                             "Start the server, e.g. with: sudo systemctl start gabion",
                                             node.drives.front()));
  }
  TRY_OK(check_readable(drives.disks(), kCredentialsFile));
  return Error(Errc::not_found, "the drives have no credentials: the server gets them from its variables");
}

Result<LocalNode> find_local_node(const std::string& config_file, const std::vector<std::string>& drives) {
  const auto loaded = load_named_or_installed(config_file);
  TRY(const net::ListenAddress address, listen_address(loaded ? loaded->config.admin_listen : Config().admin_listen));
  if (!drives.empty()) {
    Flags flags;
    for (const std::string& drive : drives) flags.emplace("drives", drive);
    TRY(const Loaded given, load({}, flags, [](const char*) -> const char* { return nullptr; }));
    return LocalNode{{}, given.config.drives, address.port};
  }
  LocalNode noted = noted_node(config_file, address.port);
  return noted.drives.empty() ? configured_node(config_file, address.port) : std::move(noted);
}

Result<KeyPair> local_credentials(const std::string& config_file, std::uint16_t admin_port) {
  if (config_file.empty()) {
    auto noted = placeholder_if_sealed(credentials_of(noted_node(config_file, admin_port)));
    if (noted || noted.error().code != Errc::not_found) return noted;
    TRY(MinioVariables minio, read_minio_variables(environ));
    TRY(const auto root, take_minio_root(minio));
    if (root) return *root;
  }
  TRY(const LocalNode node, configured_node(config_file, admin_port));
  return placeholder_if_sealed(credentials_of(node));
}

CredentialsNote::CredentialsNote(const Config& config, std::uint16_t admin_port, const NodeKey& key) {
  if (std::getenv("GABION_ROOT_SECRET_KEY") != nullptr) return;
  std::string text;
  const auto add = [&](std::string_view name, const std::string& path) {
    std::error_code ignored;
    text += fmt::format("{}=\"{}\"\n", name, std::filesystem::absolute(path, ignored).string());
  };
  if (const char* access = std::getenv("GABION_ROOT_ACCESS_KEY")) text = fmt::format("GABION_ROOT_ACCESS_KEY={}\n", access);
  for (const char* name : {"GABION_ROOT_ACCESS_KEY_FILE", "GABION_ROOT_SECRET_KEY_FILE"}) {
    if (const char* file = std::getenv(name)) add(name, file);
  }
  for (const std::string& drive : config.drives) add(kNotedDrive, drive);
  if (key.is_set()) text += fmt::format("{}={}\n", kNotedKey, recovery_code_of(key.secret()));
  const std::string path = note_path(::geteuid(), admin_port);
  ::unlink(path.c_str());
  const int file = ::open(path.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (file >= 0) path_ = path;
  if (file < 0 || ::write(file, text.data(), text.size()) < 0) {
    LOG(info, "serve", "gabion admin will need credentials or --config",
        field("error", errno_error(errno, "write", path).message));
  }
  if (file >= 0) ::close(file);
}

CredentialsNote::~CredentialsNote() {
  if (!path_.empty()) ::unlink(path_.c_str());
}

}  // namespace gabion::serve
