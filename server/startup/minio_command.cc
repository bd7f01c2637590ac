#include "server/startup/minio_command.h"

#include <fmt/format.h>
#include <netdb.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "common/text.h"
#include "common/typed.h"
#include "server/cluster/minio_folders.h"
#include "server/config/addresses.h"
#include "server/config/minio_variables.h"
#include "server/keys/secrets.h"

namespace gabion::serve {
namespace {

constexpr std::uint16_t kUsualS3Port = 9000;

std::vector<Preset> minio_defaults() {
  return {{"listen", fmt::format("{}:{}", all_addresses(), kUsualS3Port)},
          {"admin.metrics", "local"},
          {"s3.any_region", "yes"},
          {"s3.cors_origins", "*"},
          {"s3.leading_slash", "drop"},
          {"s3.object_acls", "ignore"},
          {"s3.policy_rules", "minio"},
          {"web.plain_http", "yes"}};
}

// MinIO also takes a host name.
Result<std::string> numeric_address(const std::string& text) {
  TRY(const net::ListenAddress address, listen_address(text));
  if (address.host.find(':') != std::string::npos) return text;
  if (text.starts_with(':')) return all_addresses() + text;
  addrinfo hints{};
  hints.ai_family = AF_INET;
  addrinfo* found = nullptr;
  std::array<char, NI_MAXHOST> host{};
  int code = ::getaddrinfo(address.host.c_str(), nullptr, &hints, &found);
  if (code == 0) {
    code = ::getnameinfo(found->ai_addr, found->ai_addrlen, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST);
    ::freeaddrinfo(found);
  }
  if (code != 0) return Error(Errc::invalid, fmt::format("cannot listen on {}: {}", text, ::gai_strerror(code)));
  return fmt::format("{}:{}", host.data(), address.port);
}

// Ascending, without the hidden entries that Kubernetes adds to a mounted secret.
std::vector<std::string> visible_entries(const std::string& folder) {
  std::vector<std::string> paths;
  std::error_code failed;
  for (std::filesystem::directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
    if (!it->path().filename().string().starts_with('.')) paths.push_back(it->path());
  }
  std::ranges::sort(paths);
  return paths;
}

// Half a pair is passed on too, so that the start fails and does not fall back to plain HTTP.
Result<void> add_certificates(const MinioFlags& minio, MinioSettings& settings) {
  const char* const home = std::getenv("HOME");
  const std::string& given = minio.certs_dir;
  const std::string parent = minio.config_dir.empty() ? fmt::format("{}/.minio", home != nullptr ? home : "") : minio.config_dir;
  const std::string top = given.empty() ? parent + "/certs" : given;
  const auto exists = [](const std::string& path) { return ::access(path.c_str(), F_OK) == 0; };
  // MinIO's chart names the folder also when it mounts none.
  if ((!given.empty() || exists(top)) && ::access(top.c_str(), R_OK | X_OK) != 0 && errno != ENOENT) {
    return errno_error(errno, "--certs-dir: cannot read the folder", top).as(Errc::invalid);
  }
  std::vector<std::string> folders = visible_entries(top);
  std::erase_if(folders, [](const std::string& path) { return path.ends_with("/CAs"); });
  folders.insert(folders.begin(), top);
  std::erase_if(folders,
                [&](const std::string& path) { return !exists(path + "/public.crt") && !exists(path + "/private.key"); });
  for (const std::string& folder : folders) {
    settings.presets.push_back({"tls.certificate", folder + "/public.crt", "--certs-dir"});
    settings.presets.push_back({"tls.key", folder + "/private.key", "--certs-dir"});
  }
  if (folders.empty() && !given.empty()) settings.warnings.push_back(top + " has no public.crt and private.key for TLS");
  const std::vector<std::string> authorities = visible_entries(top + "/CAs");
  if (authorities.size() == 1) settings.presets.push_back({"events.ca_file", authorities.front()});
  if (authorities.size() > 1) settings.warnings.push_back(top + "/CAs is ignored: join its certificates into one file");
  return {};
}

Result<void> add_root(const std::optional<std::pair<std::string, std::string>>& root, MinioSettings& settings) {
  const bool has_own = std::getenv("GABION_ROOT_SECRET_KEY") != nullptr || std::getenv("GABION_ROOT_SECRET_KEY_FILE") != nullptr;
  if (root && has_own) return Error(Errc::invalid, "both MINIO_ and GABION_ variables set the root credentials; remove one pair");
  if (root) {
    TRY_OK(check_root_credentials(root->first, root->second));
    settings.secrets["GABION_ROOT_ACCESS_KEY"] = root->first;
    settings.secrets["GABION_ROOT_SECRET_KEY"] = root->second;
  } else if (!has_own) {
    settings.warnings.emplace_back(
        "there is no default password, so minioadmin will not work: set MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, or use the "
        "generated keys, which `gabion credentials` prints");
  }
  return {};
}

// Without --console-address MinIO takes any free port, so several servers can run on a machine.
Result<void> place_console(Loaded& loaded, bool is_off) {
  TRY(const net::ListenAddress s3, listen_address(loaded.config.listen));
  TRY(net::ListenAddress admin, listen_address(loaded.config.admin_listen));
  const std::string& origin = loaded.origins["admin.listen"];
  const bool is_taken = origin == "default" ? s3.port != kUsualS3Port || !net::claim_port(admin)
                                            : origin == "GABION_ADMIN_LISTEN" && admin.port == s3.port;
  if (is_taken || is_off) loaded.config.admin_listen = fmt::format("127.0.0.1:{}", is_taken ? 0 : admin.port);
  return {};
}

}  // namespace

Result<MinioStart> prepare_minio_start(const MinioFlags& minio, const std::string& file, Flags flags) {
  TRY(MinioVariables variables, read_minio_variables(environ));
  MinioStart start{std::move(flags), minio_defaults(), {}};
  for (const auto& [key, flag, variable] : {std::tuple("listen", minio.address, "MINIO_ADDRESS"),
                                            std::tuple("admin.listen", minio.console_address, "MINIO_CONSOLE_ADDRESS")}) {
    const std::string value = take_variable(variables, variable);
    if (flag.empty() && value.empty()) continue;
    TRY(std::string address, numeric_address(flag.empty() ? value : flag));
    start.presets.push_back({key, std::move(address), variable});
  }
  if (const std::string volumes = take_variable(variables, "MINIO_VOLUMES"); !start.flags.contains("drives")) {
    for (const std::string_view volume : split(volumes, ' ')) {
      if (!volume.empty()) start.flags.emplace("drives", volume);
    }
  }
  if (const std::string folder = take_variable(variables, "MINIO_DATA_DIR"); !folder.empty() && !start.flags.contains("drives")) {
    start.flags.emplace("drives", folder);
  }
  if (minio.quiet) start.presets.push_back({"log.level", "warn", "--quiet"});
  if (minio.json) start.presets.push_back({"log.format", "json", "--json"});
  const std::string browser = take_variable(variables, "MINIO_BROWSER");
  const bool needs_tls = to_lower(take_variable(variables, "MINIO_SCHEME")) == "https";
  TRY(const auto root, take_minio_root(variables));
  TRY(MinioSettings settings, translate_minio_variables(std::move(variables)));
  TRY_OK(add_root(root, settings));
  TRY_OK(add_certificates(minio, settings));
  start.presets.insert(start.presets.end(), settings.presets.begin(), settings.presets.end());
  for (const auto& [name, value] : settings.secrets) ::setenv(name.c_str(), value.c_str(), 1);

  TRY(Loaded loaded, load(file, start.flags, [](const char* name) { return std::getenv(name); }, start.presets));
  if (needs_tls && !loaded.config.speaks_tls()) return Error(Errc::invalid, "MINIO_SCHEME=https needs --certs-dir");
  TRY_OK(place_console(loaded, !parse_switch(browser).value_or(browser.empty())));
  start.config = std::move(loaded.config);
  start.config.warnings = std::move(settings.warnings);
  TRY_OK(prepare_minio_folders(start.config));
  return start;
}

}  // namespace gabion::serve
