#include "server/config/config.h"

#include <fmt/format.h>

#include <array>
#include <functional>
#include <toml++/toml.h>

#include "common/text.h"
#include "gateway/http/address.h"
#include "gateway/s3/bucket_access.h"
#include "server/config/addresses.h"
#include "server/config/event_targets.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kAny = ~0ull;
constexpr std::uint64_t kDay = 86400;

const std::array kOptions = {
    Option{"drives", "", "GABION_DRIVES", "directories that hold the data, one a drive; /disk{1...6} expands", &Config::drives},
    Option{"replace", "--replace", "GABION_REPLACE", "empty directories among the drives that take the place of lost drives",
           &Config::replace},
    Option{"listen", "--listen", "GABION_LISTEN", "address and port of the S3 API", &Config::listen},
    Option{"admin.listen", "--admin-listen", "GABION_ADMIN_LISTEN", "address and port of metrics and health",
           &Config::admin_listen},
    Option{"threads", "--threads", "GABION_THREADS", "threads that serve requests; 0: one for each core",
           Number{&Config::threads, Unit::number, 0, 1024}},
    Option{"turns", "--turns", "GABION_TURNS", "requests that each thread works on at most while several tenants send some",
           Number{&Config::turns, Unit::number, 4, 4096}},
    Option{"region", "--region", "GABION_REGION", "the region that signatures name", &Config::region},
    Option{"domains", "--domain", "GABION_DOMAINS", "domains for virtual-host requests: bucket.DOMAIN", &Config::domains},
    Option{"s3.object_ownership", "--object-ownership", "GABION_OBJECT_OWNERSHIP",
           "of new buckets that are made without one: BucketOwnerEnforced (no ACLs), BucketOwnerPreferred or ObjectWriter",
           &Config::object_ownership},
    Option{"s3.create_again", "--create-again", "GABION_CREATE_AGAIN",
           "whether making one's own bucket again succeeds, as in AWS's us-east-1 alone: yes or no", &Config::create_again},
    Option{"s3.website_domains", "--website-domain", "GABION_WEBSITE_DOMAINS",
           "domains below which buckets are served as websites: bucket.DOMAIN; of a tenant's buckets as TENANT:DOMAIN",
           &Config::website_domains},
    Option{"master_key", "--master-key", "GABION_MASTER_KEY_FROM",
           "where the master key comes from: auto (GABION_MASTER_KEY, the file of GABION_MASTER_KEY_FILE, or the drives), "
           "vault, or sealed (gabion admin unseal gives it after each start)", &Config::master_key},
    Option{"customer_keys_over_http", "--customer-keys-over-http", "GABION_CUSTOMER_KEYS_OVER_HTTP",
           "whether clients may send keys of their own (SSE-C) without TLS: yes, no, or auto (where the node has no certificate, "
           "as behind a proxy that ends TLS)",
           &Config::customer_keys_over_http},
    Option{"signature_v2", "--signature-v2", "GABION_SIGNATURE_V2",
           "whether the old Signature Version 2 is accepted, with which boto3 presigns unless it is told otherwise: yes or no",
           &Config::signature_v2},
    Option{"tls.certificate", "--tls-certificate", "GABION_TLS_CERTIFICATE",
           "PEM files with certificate chains; a client gets the first that is for the host it names, or else the first of all",
           &Config::tls_certificates},
    Option{"tls.key", "--tls-key", "GABION_TLS_KEY", "PEM files with the private keys, in the same order", &Config::tls_keys},
    Option{"tls.hsts", "--hsts", "GABION_TLS_HSTS",
           "how long browsers are to use https alone for this host (Strict-Transport-Security); 0: they are not told",
           Number{&Config::tls_hsts_seconds, Unit::seconds, 0, 10 * 365 * kDay}},
    Option{"tls.redirect_listen", "--redirect-listen", "GABION_TLS_REDIRECT_LISTEN",
           "address and port, normally 80, where http is sent on to https and ACME looks for answers; empty: none",
           &Config::tls_redirect_listen},
    Option{"acme.directory", "--acme-directory", "GABION_ACME_DIRECTORY",
           "URL of the ACME directory of an authority that certificates are fetched from; empty: none",
           &Config::acme_directory},
    Option{"acme.names", "--acme-names", "GABION_ACME_NAMES", "the host names that the certificate is for", &Config::acme_names},
    Option{"acme.contact", "--acme-contact", "GABION_ACME_CONTACT", "mail addresses for the authority to write to",
           &Config::acme_contacts},
    Option{"acme.terms_agreed", "--acme-terms-agreed", "GABION_ACME_TERMS_AGREED",
           "yes: you have read the authority's terms of service and agree to them", &Config::acme_terms_agreed},
    Option{"acme.ca_file", "--acme-ca-file", "GABION_ACME_CA_FILE",
           "PEM file with the authorities that the directory's own certificate may be of, besides the system's",
           &Config::acme_ca_file},
    Option{"acme.state", "--acme-state", "GABION_ACME_STATE",
           "directory that keeps the account's key, the certificate and its key", &Config::acme_state},
    Option{"storage_class.standard", "--standard", "GABION_STANDARD",
           "data+parity shards of STANDARD, for example 4+2; empty: by the number of drives. Fixed once data exists",
           &Config::standard_class},
    Option{"memory.budget", "--memory", "GABION_MEMORY",
           "memory for data in flight; 0: a quarter of the machine's. Past it requests wait, then get 503 SlowDown",
           Number{&Config::memory_bytes, Unit::bytes, 0, kAny}},
    Option{"memory.wait", "--memory-wait", "GABION_MEMORY_WAIT", "how long a request waits for memory",
           Number{&Config::memory_wait_seconds, Unit::seconds, 0, 3600}},
    Option{"memory.metadata_cache", "--metadata-cache", "GABION_METADATA_CACHE", "memory that caches metadata",
           Number{&Config::metadata_cache_bytes, Unit::bytes, 1 << 20, kAny}},
    Option{"limits.connections", "--connections", "GABION_CONNECTIONS", "most connections at once",
           Number{&Config::connections, Unit::number, 1, 1000000}},
    Option{"limits.header_timeout", "--header-timeout", "GABION_HEADER_TIMEOUT", "time for a whole request head",
           Number{&Config::header_timeout_seconds, Unit::seconds, 1, kDay}},
    Option{"limits.idle_timeout", "--idle-timeout", "GABION_IDLE_TIMEOUT", "how long an idle connection is kept",
           Number{&Config::idle_timeout_seconds, Unit::seconds, 1, kDay}},
    Option{"limits.body_rate", "--body-rate", "GABION_BODY_RATE",
           "least bytes per second of a request body after 30 seconds of grace",
           Number{&Config::body_bytes_per_second, Unit::bytes, 0, kAny}},
    Option{"limits.shutdown", "--shutdown", "GABION_SHUTDOWN", "how long requests may take to finish at SIGTERM",
           Number{&Config::shutdown_seconds, Unit::seconds, 0, kDay}},
    Option{"background.gc_grace", "--gc-grace", "GABION_GC_GRACE", "how long deleted data is kept before it is erased",
           Number{&Config::gc_grace_seconds, Unit::seconds, 1, 365 * kDay}},
    Option{"background.scrub_interval", "--scrub-interval", "GABION_SCRUB_INTERVAL",
           "how often the cluster reads and verifies everything that is stored; 0: only when an operator says so",
           Number{&Config::scrub_interval_seconds, Unit::seconds, 0, 3650 * kDay}},
    Option{"background.orphans_interval", "--orphans-interval", "GABION_ORPHANS_INTERVAL",
           "how often the cluster looks for shards that nothing refers to; 0: only when an operator says so",
           Number{&Config::orphans_interval_seconds, Unit::seconds, 0, 3650 * kDay}},
    Option{"background.orphans_memory", "--orphans-memory", "GABION_ORPHANS_MEMORY",
           "memory for that; with more shards than fit, eight bytes each, the metadata is read several times",
           Number{&Config::orphans_memory_bytes, Unit::bytes, 64 << 10, kAny}},
    Option{"background.repair_rate", "--repair-rate", "GABION_REPAIR_RATE",
           "bytes per second that this node repairs, rebuilds, moves and verifies at most; 0: all that clients leave",
           Number{&Config::repair_bytes_per_second, Unit::bytes, 0, kAny}},
    Option{"background.compaction_rate", "--compaction-rate", "GABION_COMPACTION_RATE",
           "bytes per second and drive that compaction may write",
           Number{&Config::compaction_bytes_per_second, Unit::bytes, 1 << 20, kAny}},
    Option{"background.drive_timeout", "--drive-timeout", "GABION_DRIVE_TIMEOUT",
           "a drive that does not answer for so long counts as failed",
           Number{&Config::drive_timeout_seconds, Unit::seconds, 1, 3600}},
    Option{"background.erase_within", "--erase-within", "GABION_ERASE_WITHIN",
           "deleted data is on no drive any more so long after it was removed there",
           Number{&Config::erase_within_seconds, Unit::seconds, 1, 3650 * kDay}},
    Option{"lifecycle.day_seconds", "--lifecycle-day", "GABION_LIFECYCLE_DAY_SECONDS",
           "how long a day of lifecycle rules is; anything but 86400 is for trials",
           Number{&Config::lifecycle_day_seconds, Unit::seconds, 1, kDay}},
    Option{"lifecycle.interval", "--lifecycle-interval", "GABION_LIFECYCLE_INTERVAL",
           "how often lifecycle rules are carried out, counted from midnight",
           Number{&Config::lifecycle_interval_seconds, Unit::seconds, 1, 30 * kDay}},
    Option{"access_logs.interval", "--access-logs-interval", "GABION_ACCESS_LOGS_INTERVAL",
           "how often the access logs of buckets are delivered; the same on all nodes",
           Number{&Config::access_logs_interval_seconds, Unit::seconds, 1, kDay}},
    Option{"cluster.listen", "--cluster-listen", "GABION_CLUSTER_LISTEN",
           "address and port for other nodes; empty: none, or as `gabion admin cluster init` said", &Config::cluster_listen},
    Option{"cluster.advertise", "--cluster-advertise", "GABION_CLUSTER_ADVERTISE",
           "HOST:PORT at which other nodes reach this one; empty: as cluster.listen", &Config::cluster_advertise},
    Option{"cluster.join", "--join", "GABION_CLUSTER_JOIN", "HOST:PORT of nodes whose cluster to join, any of which will do",
           &Config::cluster_join},
    Option{"cluster.token", "--token", "GABION_CLUSTER_TOKEN",
           "the one-time token that `gabion admin cluster token` printed; needed for the first start alone",
           &Config::cluster_token},
    Option{"cluster.domain", "--domain-path", "GABION_CLUSTER_DOMAIN",
           "failure domain above the node, widest first, for example zone, rack; as many levels on every node",
           &Config::cluster_domain},
    Option{"cluster.roles", "--roles", "GABION_CLUSTER_ROLES", "what this node does: gateway, metadata, chunkserver",
           &Config::cluster_roles},
    Option{"cluster.out_after", "--out-after", "GABION_CLUSTER_OUT_AFTER",
           "how long a node or drive may be gone before what it held is rebuilt elsewhere",
           Number{&Config::cluster_out_after_seconds, Unit::seconds, 1, 365 * kDay}},
    Option{"vault.address", "--vault-address", "GABION_VAULT_ADDRESS", "URL of the Vault server that wraps the master key",
           &Config::vault_address},
    Option{"vault.key", "--vault-key", "GABION_VAULT_KEY", "name of the key in its transit engine", &Config::vault_key},
    Option{"vault.mount", "--vault-mount", "GABION_VAULT_MOUNT", "where that engine is mounted", &Config::vault_mount},
    Option{"vault.namespace", "--vault-namespace", "GABION_VAULT_NAMESPACE", "of Vault Enterprise; empty: none",
           &Config::vault_namespace},
    Option{"vault.token_file", "--vault-token-file", "GABION_VAULT_TOKEN_FILE", "file with a token for it; or else AppRole:",
           &Config::vault_token_file},
    Option{"vault.role_id_file", "--vault-role-id-file", "GABION_VAULT_ROLE_ID_FILE", "file with the role's id",
           &Config::vault_role_id_file},
    Option{"vault.secret_id_file", "--vault-secret-id-file", "GABION_VAULT_SECRET_ID_FILE", "file with the role's secret id",
           &Config::vault_secret_id_file},
    Option{"vault.ca_file", "--vault-ca-file", "GABION_VAULT_CA_FILE",
           "PEM file of authorities to believe besides the system's", &Config::vault_ca_file},
    Option{"audit.log", "--audit-log", "GABION_AUDIT_LOG", "a record of every request and every operator's action: on or off",
           &Config::audit_log},
    Option{"audit.directory", "--audit-directory", "GABION_AUDIT_DIRECTORY",
           "directory for it; empty: the folder audit of the first drive that takes it", &Config::audit_directory},
    Option{"audit.on_failure", "--audit-on-failure", "GABION_AUDIT_ON_FAILURE",
           "when it cannot be written: continue, and count what is lost; or refuse whatever changes something",
           &Config::audit_on_failure},
    Option{"audit.keep", "--audit-keep", "GABION_AUDIT_KEEP", "how long records are kept",
           Number{&Config::audit_keep_seconds, Unit::seconds, 3600, 3650 * kDay}},
    Option{"audit.keep_bytes", "--audit-keep-bytes", "GABION_AUDIT_KEEP_BYTES",
           "most bytes of records on this node; past it the oldest go",
           Number{&Config::audit_keep_bytes, Unit::bytes, 64 << 20, kAny}},
    Option{"audit.webhook", "--audit-webhook", "GABION_AUDIT_WEBHOOK",
           "http:// or https:// URL that gets all records as JSON lines", &Config::audit_webhook},
    Option{"audit.webhook_authorization_file", "--audit-webhook-authorization-file", "GABION_AUDIT_WEBHOOK_AUTHORIZATION_FILE",
           "file with the value of the Authorization header for it", &Config::audit_webhook_authorization_file},
    Option{"audit.syslog", "--audit-syslog", "GABION_AUDIT_SYSLOG",
           "syslog server that gets all records: tls://HOST:PORT, tcp://HOST:PORT or udp://HOST:PORT", &Config::audit_syslog},
    Option{"audit.ca_file", "--audit-ca-file", "GABION_AUDIT_CA_FILE",
           "PEM file of authorities to believe besides the system's, for both", &Config::audit_ca_file},
    Option{"usage.durable", "--usage-durable", "GABION_USAGE_DURABLE",
           "yes: an answer waits until its count is on disk; no: a power cut loses five seconds of counts",
           &Config::usage_durable},
    Option{"events.webhooks", "--events-webhook", "GABION_EVENTS_WEBHOOKS",
           "NAME=URL of webhooks at which tenants may be told events; all nodes have the same", &Config::events_webhooks},
    Option{"events.authorization_files", "--events-authorization-file", "GABION_EVENTS_AUTHORIZATION_FILES",
           "NAME=FILE with the value of the Authorization header for a webhook", &Config::events_authorization_files},
    Option{"events.ca_file", "--events-ca-file", "GABION_EVENTS_CA_FILE",
           "PEM file of authorities to believe besides the system's, for the webhooks", &Config::events_ca_file},
    Option{"log.level", "--log-level", "GABION_LOG_LEVEL", "debug, info, warn or error; SIGHUP reads it again",
           &Config::log_level},
    Option{"log.format", "--log-format", "GABION_LOG_FORMAT", "auto (text on a terminal, JSON otherwise), text or json",
           &Config::log_format},
};

std::vector<std::string> split_list(std::string_view text) {
  std::vector<std::string> items;
  for (const std::string_view item : split(text, ',')) {
    if (!trim(item).empty()) items.emplace_back(trim(item));
  }
  return items;
}

// "30", "30s", "10m", "2h", "7d".
std::optional<std::uint64_t> parse_seconds(std::string_view text) {
  if (text.empty()) return std::nullopt;
  static constexpr std::pair<char, std::uint64_t> kUnits[] = {{'s', 1}, {'m', 60}, {'h', 3600}, {'d', kDay}};
  for (const auto& [unit, seconds] : kUnits) {
    if (text.back() != unit) continue;
    const auto number = parse_u64(text.substr(0, text.size() - 1));
    if (!number || *number > kAny / seconds) return std::nullopt;
    return *number * seconds;
  }
  return parse_u64(text);
}

Result<void> assign_number(Config& config, const Number& number, std::string_view text) {
  const auto value = number.unit == Unit::bytes     ? parse_size(text)
                     : number.unit == Unit::seconds ? parse_seconds(text)
                                                    : parse_u64(text);
  static constexpr std::string_view kExamples[] = {"a number", "a size such as 64MiB", "a time such as 30s, 10m or 2h"};
  if (!value) return Error(Errc::invalid, fmt::format("'{}' is not {}", text, kExamples[static_cast<int>(number.unit)]));
  if (*value < number.least || *value > number.most) {
    return Error(Errc::invalid, fmt::format("{} is not between {} and {}", *value, number.least, number.most));
  }
  config.*number.member = *value;
  return {};
}

Result<void> assign(Config& config, const Option& option, std::string_view text) {
  if (const auto* member = std::get_if<std::string Config::*>(&option.target)) config.*(*member) = text;
  else if (const auto* list = std::get_if<std::vector<std::string> Config::*>(&option.target)) config.*(*list) = split_list(text);
  else return assign_number(config, std::get<Number>(option.target), text);
  return {};
}

const Option* find_option(std::string_view key) {
  for (const Option& option : kOptions) {
    if (option.key == key) return &option;
  }
  return nullptr;
}

// The text that assign() takes for a TOML value, or nullopt for a type that no option has.
std::optional<std::string> toml_text(const toml::node& node) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  const auto* array = node.as_array();
  if (array == nullptr) return std::nullopt;
  std::string joined;
  for (const toml::node& item : *array) {
    if (!item.is_string()) return std::nullopt;
    joined += (joined.empty() ? "" : ",") + item.as_string()->get();
  }
  return joined;
}

Result<void> load_table(const toml::table& table, const std::string& prefix, const std::string& file, Loaded& loaded) {
  for (const auto& [name, node] : table) {
    const std::string key = prefix + std::string(name.str());
    const auto& at = node.source().begin;
    const std::string where = fmt::format("{}:{}:{}", file, at.line, at.column);
    if (const auto* inner = node.as_table()) {
      TRY_OK(load_table(*inner, key + ".", file, loaded));
      continue;
    }
    const Option* option = find_option(key);
    if (option == nullptr) return Error(Errc::invalid, fmt::format("{}: unknown setting '{}'", where, key));
    const auto text = toml_text(node);
    if (!text) return Error(Errc::invalid, fmt::format("{}: '{}' must be a string, a number or a list of strings", where, key));
    if (auto done = assign(loaded.config, *option, *text); !done) {
      return Error(Errc::invalid, fmt::format("{}: {}: {}", where, key, done.error().message));
    }
    loaded.origins[key] = where;
  }
  return {};
}

Result<void> load_file(const std::string& file, Loaded& loaded) {
  toml::table table;
  try {
    table = toml::parse_file(file);
  } catch (const toml::parse_error& error) {
    const auto& at = error.source().begin;
    return Error(Errc::invalid, fmt::format("{}:{}:{}: {}", file, at.line, at.column, error.description()));
  }
  return load_table(table, "", file, loaded);
}

Result<void> check_audit(const Config& config) {
  if (config.audit_log != "on" && config.audit_log != "off") return Error(Errc::invalid, "audit.log must be on or off");
  if (config.audit_on_failure != "continue" && config.audit_on_failure != "refuse") {
    return Error(Errc::invalid, "audit.on_failure must be continue or refuse");
  }
  if (!config.audit_webhook.empty()) TRY_OK(gateway::http::Address::parse(config.audit_webhook));
  if (!config.audit_syslog.empty()) TRY_OK(gateway::http::Address::parse(config.audit_syslog, {"tls", "tcp", "udp"}));
  return {};
}

Result<void> check_acme(const Config& config) {
  if (config.acme_terms_agreed != "yes" && config.acme_terms_agreed != "no") {
    return Error(Errc::invalid, "acme.terms_agreed must be yes or no");
  }
  if (config.acme_directory.empty()) return {};
  if (config.acme_terms_agreed != "yes") {
    return Error(Errc::invalid, "acme.directory needs acme.terms_agreed = \"yes\": read the authority's terms of service first");
  }
  if (config.acme_names.empty()) return Error(Errc::invalid, "acme.names must name the hosts that the certificate is for");
  for (const std::string& name : config.acme_names) {
    constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz0123456789.-";
    if (name.find('.') != std::string::npos && name.find_first_not_of(kLetters) == std::string::npos) continue;
    return Error(Errc::invalid, fmt::format("acme.names: '{}' is not a host name in lower case, such as s3.example.com", name));
  }
  if (config.tls_redirect_listen.empty()) {
    return Error(Errc::invalid, "acme.directory needs tls.redirect_listen, normally \"0.0.0.0:80\": the authority asks there");
  }
  return {};
}

Result<void> check_tls(const Config& config) {
  if (config.tls_certificates.size() != config.tls_keys.size()) {
    return Error(Errc::invalid, "tls.certificate and tls.key must be given together, and as many of the one as of the other");
  }
  TRY_OK(check_acme(config));
  if (config.speaks_tls()) return {};
  if (config.tls_hsts_seconds != 0) return Error(Errc::invalid, "tls.hsts needs a certificate");
  if (!config.tls_redirect_listen.empty()) return Error(Errc::invalid, "tls.redirect_listen needs a certificate");
  return {};
}

Result<void> check_keys(const Config& config) {
  if (config.signature_v2 != "yes" && config.signature_v2 != "no") return Error(Errc::invalid, "signature_v2 must be yes or no");
  const std::string& in_clear = config.customer_keys_over_http;
  if (in_clear != "auto" && in_clear != "yes" && in_clear != "no") {
    return Error(Errc::invalid, "customer_keys_over_http must be auto, yes or no");
  }
  if (config.master_key == "auto" || config.master_key == "sealed") return {};
  if (config.master_key != "vault") return Error(Errc::invalid, "master_key must be auto, vault or sealed");
  if (config.vault_address.empty()) return Error(Errc::invalid, "master_key = \"vault\" needs vault.address");
  const bool has_role = !config.vault_role_id_file.empty() && !config.vault_secret_id_file.empty();
  if (!config.vault_token_file.empty() || has_role) return {};
  return Error(Errc::invalid, "master_key = \"vault\" needs vault.token_file, or vault.role_id_file and vault.secret_id_file");
}

Result<void> check(const Config& config) {
  TRY_OK(check_keys(config));
  TRY_OK(check_tls(config));
  if (config.usage_durable != "yes" && config.usage_durable != "no") {
    return Error(Errc::invalid, "usage.durable must be yes or no");
  }
  static constexpr std::string_view kLevels[] = {"debug", "info", "warn", "error"};
  if (std::find(std::begin(kLevels), std::end(kLevels), config.log_level) == std::end(kLevels)) {
    return Error(Errc::invalid, "log.level must be debug, info, warn or error");
  }
  if (config.log_format != "auto" && config.log_format != "text" && config.log_format != "json") {
    return Error(Errc::invalid, "log.format must be auto, text or json");
  }
  if (!gateway::s3::parse_ownership(config.object_ownership)) {
    return Error(Errc::invalid, "s3.object_ownership must be BucketOwnerEnforced, BucketOwnerPreferred or ObjectWriter");
  }
  if (config.create_again != "yes" && config.create_again != "no") {
    return Error(Errc::invalid, "s3.create_again must be yes or no");
  }
  TRY_OK(check_audit(config));
  TRY_OK(event_targets(config));
  static constexpr std::string_view kRoles[] = {"gateway", "metadata", "chunkserver"};
  for (const std::string& role : config.cluster_roles) {
    if (std::find(std::begin(kRoles), std::end(kRoles), role) == std::end(kRoles)) {
      return Error(Errc::invalid, fmt::format("cluster.roles: '{}' is not gateway, metadata or chunkserver", role));
    }
  }
  if (!config.cluster_join.empty() && config.cluster_listen.empty()) {
    return Error(Errc::invalid, "a node that joins a cluster needs cluster.listen, at which the others reach it");
  }
  if (!config.cluster_listen.empty()) {
    TRY_OK(listen_address(config.cluster_listen));
    TRY_OK(check_reachable(config.cluster_advertise.empty() ? config.cluster_listen : config.cluster_advertise));
  }
  if (config.cluster_roles.empty()) return Error(Errc::invalid, "cluster.roles must name at least one role");
  return {};
}

std::string value_text(const Config& config, const Option& option) {
  if (const auto* member = std::get_if<std::string Config::*>(&option.target)) return fmt::format("\"{}\"", config.*(*member));
  if (const auto* number = std::get_if<Number>(&option.target)) return std::to_string(config.*(number->member));
  std::string out = "[";
  for (const std::string& item : config.*std::get<std::vector<std::string> Config::*>(option.target)) {
    out += fmt::format("{}\"{}\"", out.size() > 1 ? ", " : "", item);
  }
  return out + "]";
}

}  // namespace

std::span<const Option> options() { return kOptions; }

Result<Loaded> load(const std::string& file, const std::map<std::string, std::string>& flags,
                    const std::function<const char*(const char*)>& getenv) {
  Loaded loaded;
  for (const Option& option : kOptions) loaded.origins[std::string(option.key)] = "default";
  if (!file.empty()) TRY_OK(load_file(file, loaded));
  for (const Option& option : kOptions) {
    const char* value = getenv(std::string(option.env).c_str());
    if (value == nullptr) continue;
    if (auto done = assign(loaded.config, option, value); !done) {
      return Error(Errc::invalid, fmt::format("{}: {}", option.env, done.error().message));
    }
    loaded.origins[std::string(option.key)] = option.env;
  }
  for (const auto& [key, text] : flags) {
    const Option* option = find_option(key);
    if (auto done = assign(loaded.config, *option, text); !done) {
      return Error(Errc::invalid, fmt::format("{}: {}", option->flag.empty() ? key : option->flag, done.error().message));
    }
    loaded.origins[key] = option->flag.empty() ? "argument" : option->flag;
  }
  std::vector<std::string> expanded;
  for (const std::string& pattern : loaded.config.drives) {
    TRY(auto names, expand_braces(pattern));
    expanded.insert(expanded.end(), names.begin(), names.end());
  }
  loaded.config.drives = std::move(expanded);
  TRY_OK(check(loaded.config));
  return loaded;
}

namespace {

// Top-level keys first, then a table for each prefix; `line` prints one option under its name in the table.
std::string by_table(const std::function<std::string(const Option&, std::string_view name)>& line) {
  std::string top;
  std::map<std::string, std::string> tables;
  for (const Option& option : kOptions) {
    const auto dot = option.key.find('.');
    if (dot == std::string_view::npos) top += line(option, option.key);
    else tables[std::string(option.key.substr(0, dot))] += line(option, option.key.substr(dot + 1));
  }
  for (const auto& [name, lines] : tables) top += fmt::format("\n[{}]\n{}", name, lines);
  return top;
}

}  // namespace

std::string show(const Loaded& loaded) {
  return by_table([&](const Option& option, std::string_view name) {
    return fmt::format("{} = {}  # {}\n", name, value_text(loaded.config, option), loaded.origins.find(option.key)->second);
  });
}

std::string sample() {
  const Config defaults;
  return "# Every setting of `gabion serve --config FILE` with its default. Environment variables and flags "
         "win over this file.\n\n" +
         by_table([&](const Option& option, std::string_view name) {
           const std::string flag = option.flag.empty() ? "" : fmt::format(", {}", option.flag);
           return fmt::format("# {} ({}{})\n#{} = {}\n", option.help, option.env, flag, name, value_text(defaults, option));
         });
}

}  // namespace gabion::serve
