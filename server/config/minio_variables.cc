#include "server/config/minio_variables.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>

#include "common/bytes.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/config/local_server.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kMinioPrefix = "MINIO_";

// Of two variables for one setting, the later one wins.
constexpr std::pair<const char*, const char*> kSameMeaning[] = {{"MINIO_DOMAIN", "domains"},
                                                                {"MINIO_REGION_NAME", "region"},
                                                                {"MINIO_REGION", "region"},
                                                                {"MINIO_SITE_REGION", "region"},
                                                                {"MINIO_SERVER_URL", "web.s3_url"},
                                                                {"MINIO_API_CORS_ALLOW_ORIGIN", "s3.cors_origins"},
                                                                {"MINIO_DEFAULT_BUCKETS", "s3.default_buckets"}};

enum class Protects { never, when_on, when_off };

struct Untranslated {
  std::string_view prefix;  // after MINIO_; the first that matches counts
  Protects protects;
  std::string_view advice;
};

constexpr std::string_view kUsePolicies = "only IAM policies and bucket policies decide on access";
constexpr std::string_view kUseMasterKey =
    "all data is encrypted; keep the key off the drives with GABION_MASTER_KEY_FILE or the vault settings";
constexpr std::string_view kSessionLength = "the length of sessions has no setting";
constexpr Untranslated kUntranslated[] = {
    {"API_ROOT_ACCESS", Protects::when_off, "the root user cannot be disabled; give it a long random password"},
    {"AUDIT_", Protects::when_on, "set GABION_AUDIT_WEBHOOK or GABION_AUDIT_SYSLOG, which send another format"},
    {"BROWSER_HSTS_SECONDS", Protects::when_on, "set GABION_TLS_HSTS"},
    {"BROWSER_REDIRECT", Protects::never, "the console answers at any name that reaches its port; see also GABION_WEB_URL"},
    {"BROWSER_SESSION_DURATION", Protects::when_on, kSessionLength},
    {"CERT_PASSWD", Protects::when_on, "the private key must not be encrypted"},
    {"COMPRESS", Protects::never, "compression is a setting of each tenant"},
    {"CONFIG", Protects::when_on, "MinIO's YAML file is not read; GABION_CONFIG names a TOML file"},
    {"DISTRIBUTED_MODE_ENABLED", Protects::when_on, "start one node, and join the others with `gabion admin node add`"},
    {"IAM_OPA_", Protects::when_on, kUsePolicies},
    {"IDENTITY_LDAP_", Protects::when_on, "connect the directory with `gabion admin ldap`"},
    {"IDENTITY_OPENID_", Protects::when_on, "set GABION_OPENID_ISSUER and GABION_OPENID_CLIENT_ID"},
    {"IDENTITY_", Protects::when_on, "users sign in with keys, passwords, LDAP or OpenID Connect"},
    {"INTERFACE", Protects::when_on, "give the interface's address with --address"},
    {"KMS_AUTO_ENCRYPTION", Protects::never, "all data is encrypted"},
    {"KMS_", Protects::when_on, kUseMasterKey},
    {"NOTIFY_WEBHOOK_CLIENT_", Protects::when_on, "webhooks get a token, but no client certificate"},
    {"NOTIFY_WEBHOOK_QUEUE_", Protects::never, "events always wait on the drives"},
    {"NOTIFY_WEBHOOK_", Protects::never, "a webhook needs MINIO_NOTIFY_WEBHOOK_ENABLE=on, with the same suffix"},
    {"NOTIFY_", Protects::never, "GABION_EVENTS_TARGETS takes Kafka, NATS and AMQP"},
    {"POLICY_", Protects::when_on, kUsePolicies},
    {"SSE_", Protects::when_on, kUseMasterKey},
    {"STORAGE_CLASS_STANDARD", Protects::when_on, "set GABION_STANDARD to data+parity shards, such as 4+2"},
    {"STS_DURATION", Protects::when_on, kSessionLength},
    {"WORM", Protects::when_on, "use Object Lock"},
};

// MinIO's console connects to MINIO_SERVER_URL from inside the container, so it often names the service or loopback.
bool is_internal(std::string_view url) {
  const std::string_view rest = url.substr(std::min(url.size(), url.find("//") + 2));
  const std::string_view host = rest.substr(0, rest.find_first_of(":/"));
  return host.find_first_of(".[") == std::string_view::npos || host == "127.0.0.1";
}

// A relative name is also looked for among Docker's secrets.
std::filesystem::path locate_secret(const std::filesystem::path& file) {
  std::error_code ignored;
  return std::filesystem::exists(file, ignored) ? file : "/run/secrets" / file;
}

// MinIO's image names these files whether or not they exist, and tools that recreate a container keep its variables.
bool is_unused_image_default(const MinioVariables::value_type& variable) {
  constexpr std::string_view kFiles[] = {"access_key", "secret_key", "kms_master_key", "config.env"};
  if (!variable.first.ends_with("_FILE") || std::ranges::count(kFiles, variable.second) == 0) return false;
  std::error_code failed;
  return !std::filesystem::exists(locate_secret(variable.second), failed) && !failed;
}

// As in MinIO, the file wins if it exists.
Result<std::string> take_credential(MinioVariables& variables, const std::string& name) {
  std::string value = take_variable(variables, name);
  const std::string file = take_variable(variables, name + "_FILE");
  if (file.empty()) return value;
  auto secret = read_secret_file(locate_secret(file));
  if (secret) return secret;
  if (secret.error().code == Errc::not_found && !value.empty()) return value;
  return secret.error().within(fmt::format("{}_FILE", name)).as(Errc::invalid);
}

// `suffix` is "_ID", or empty for the target that MinIO calls "_".
Result<void> take_webhook(MinioVariables& variables, const std::string& suffix, MinioSettings& out) {
  const auto named = [&suffix](std::string_view part) { return fmt::format("MINIO_NOTIFY_WEBHOOK_{}{}", part, suffix); };
  variables.erase(named("ENABLE"));
  const std::string id = suffix.empty() ? "_" : suffix.substr(1), url = take_variable(variables, named("ENDPOINT"));
  if (url.empty()) return Error(Errc::invalid, fmt::format("{} needs {}", named("ENABLE"), named("ENDPOINT")));
  out.presets.push_back({"events.webhooks", fmt::format("{}={}", id, url), named("ENDPOINT")});
  const std::string variable = named("AUTH_TOKEN"), token = take_variable(variables, variable);
  if (token.empty()) return {};
  out.secrets[variable] = token.find(' ') == std::string::npos ? "Bearer " + token : token;
  out.presets.push_back({"events.authorization_files", fmt::format("{}=env:{}", id, variable), variable});
  return {};
}

Result<void> name_untranslated(const MinioVariables& variables, std::vector<std::string>& warnings) {
  std::vector<std::string> rejected;
  for (const auto& [name, value] : variables) {
    const std::string_view rest = std::string_view(name).substr(kMinioPrefix.size());
    const auto* known = std::ranges::find_if(kUntranslated, [rest](const auto& each) { return rest.starts_with(each.prefix); });
    const bool is_on = parse_switch(value).value_or(value != "EC:0");
    if (known == std::end(kUntranslated)) {
      warnings.push_back(name + " is ignored");
    } else if (known->protects == (is_on ? Protects::when_on : Protects::when_off)) {
      rejected.push_back(fmt::format("\n  {}: {}", name, known->advice));
    } else {
      warnings.push_back(fmt::format("{} is ignored: {}", name, known->advice));
    }
  }
  if (rejected.empty()) return {};
  return Error(Errc::invalid, fmt::format("these variables protect a MinIO server, but would have no effect here. Replace or "
                                          "remove them:{}",
                                          fmt::join(rejected, "")));
}

}  // namespace

MinioVariables minio_variables_in(const char* const* environment) {
  MinioVariables variables;
  for (; *environment != nullptr; ++environment) {
    const std::string_view entry = *environment, name = entry.substr(0, entry.find('='));
    if (name.starts_with(kMinioPrefix) && entry.size() > name.size() + 1) variables.emplace(name, entry.substr(name.size() + 1));
  }
  return variables;
}

Result<MinioVariables> read_minio_variables(const char* const* environment) {
  MinioVariables variables = minio_variables_in(environment);
  std::erase_if(variables, is_unused_image_default);
  const std::string file = take_variable(variables, "MINIO_CONFIG_ENV_FILE");
  if (file.empty()) return variables;
  const auto text = read_text_file(locate_secret(file), MiB);
  if (!text) return text.error().within("MINIO_CONFIG_ENV_FILE").as(Errc::invalid);
  if (const auto unread = unset_variable_in(*text)) {
    return Error(Errc::invalid, fmt::format("only MINIO_ variables are read from {}: set {} in the environment", file, *unread));
  }
  for (const auto& [name, value] : parse_environment_file(*text)) {
    if (name.starts_with(kMinioPrefix) && !value.empty()) variables[name] = value;
  }
  return variables;
}

std::string take_variable(MinioVariables& variables, const std::string& name) {
  const auto found = variables.extract(name);
  return found ? found.mapped() : std::string();
}

Result<std::optional<std::pair<std::string, std::string>>> take_minio_root(MinioVariables& variables) {
  for (const auto& [user, password] :
       {std::pair("MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD"), std::pair("MINIO_ACCESS_KEY", "MINIO_SECRET_KEY")}) {
    TRY(const std::string access, take_credential(variables, user));
    TRY(const std::string secret, take_credential(variables, password));
    if (access.empty() != secret.empty())
      return Error(Errc::invalid, fmt::format("{} and {} must be set together", user, password));
    if (!access.empty()) return std::optional(std::pair(access, secret));
  }
  return std::optional<std::pair<std::string, std::string>>();
}

Result<MinioSettings> translate_minio_variables(MinioVariables variables) {
  MinioSettings out;
  if (const auto url = variables.find("MINIO_SERVER_URL"); url != variables.end() && is_internal(url->second))
    variables.erase(url);
  for (const auto& [name, key] : kSameMeaning) {
    std::string value = take_variable(variables, name);
    std::ranges::replace(value, ';', ',');
    if (!value.empty()) out.presets.push_back({key, value, name});
  }
  const std::string metrics = "MINIO_PROMETHEUS_AUTH_TYPE";
  if (to_lower(take_variable(variables, metrics)) == "public") {
    for (const char* const key : {"admin.metrics", "s3.metrics"}) out.presets.push_back({key, "public", metrics});
  }
  constexpr std::string_view kEnable = "MINIO_NOTIFY_WEBHOOK_ENABLE";
  for (const auto& [name, value] : MinioVariables(variables)) {
    const bool enables = name == kEnable || (name.starts_with(kEnable) && name[kEnable.size()] == '_');
    if (enables && parse_switch(value).value_or(false)) TRY_OK(take_webhook(variables, name.substr(kEnable.size()), out));
  }
  TRY_OK(name_untranslated(variables, out.warnings));
  return out;
}

}  // namespace gabion::serve
