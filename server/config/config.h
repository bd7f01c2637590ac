// The configuration of a node: one typed, immutable struct, filled from a TOML file, GABION_* variables and flags, later
// ones winning: default < file < environment < flag. One table (options()) is the schema for all of them, for
// `gabion config show` and for the documentation. Unknown keys and wrong types are errors that name file, line, column.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "common/result.h"

namespace gabion::serve {

struct Config {
  std::vector<std::string> drives;  // once it is loaded, with the next
  std::vector<std::string> metadata_drives;
  std::size_t data_drive_count() const { return drives.size() - metadata_drives.size(); }
  std::vector<std::string> replace;
  std::string accept_older_metadata;
  std::string listen = "0.0.0.0:9000";
  std::string admin_listen = "127.0.0.1:9001";
  std::string admin_metrics = "public";
  std::uint64_t threads = 0;  // 0: one for each core
  std::uint64_t turns = 16;
  std::string region = "us-east-1";
  std::vector<std::string> domains;
  std::string object_ownership = "ObjectWriter";
  std::string create_again = "no";
  std::string any_region = "no";
  std::string leading_slash = "keep";
  std::string policy_rules = "aws";
  std::string object_acls = "apply";
  std::vector<std::string> cors_origins;
  std::vector<std::string> default_buckets;  // NAME or NAME:ACCESS
  std::vector<std::string> website_domains;  // "DOMAIN" or "TENANT:DOMAIN"
  std::vector<std::string> tls_certificates;  // and their keys, as many
  std::vector<std::string> tls_keys;
  std::uint64_t tls_hsts_seconds = 0;
  std::string tls_redirect_listen;
  std::string acme_directory;                 // empty: certificates come from elsewhere
  std::vector<std::string> acme_names;
  std::vector<std::string> acme_contacts;
  std::string acme_terms_agreed = "no";
  std::string acme_ca_file;
  std::string acme_eab_key_id, acme_eab_key_file;
  std::string acme_state = "/var/lib/gabion/acme";
  std::string standard_class;            // "4+2"; empty: by the number of drives
  std::uint64_t memory_total_bytes = 0;  // 0: the machine's memory
  std::uint64_t memory_bytes = 0;        // 0: a quarter of the total
  std::uint64_t metadata_cache_bytes = 64ull << 20;
  std::uint64_t metadata_write_buffer_bytes = 24ull << 20;
  std::uint64_t raft_entry_bytes = 128ull << 20;
  std::uint64_t metadata_table_bytes = 16ull << 20;
  std::uint64_t metadata_open_files = 1024;
  std::uint64_t connections = 10000;
  std::uint64_t header_timeout_seconds = 10;
  std::uint64_t idle_timeout_seconds = 75;
  std::uint64_t body_bytes_per_second = 1024;
  std::uint64_t shutdown_seconds = 30;
  std::uint64_t shutdown_delay_seconds = 0;
  std::uint64_t memory_wait_seconds = 10;
  std::uint64_t gc_grace_seconds = 3600;
  std::uint64_t scrub_interval_seconds = 10 * 86400;
  std::uint64_t orphans_interval_seconds = 7 * 86400;
  std::uint64_t orphans_memory_bytes = 64ull << 20;
  std::uint64_t repair_bytes_per_second = 0;
  std::uint64_t compaction_bytes_per_second = 64ull << 20;
  std::uint64_t erase_within_seconds = 14 * 86400;  // what was deleted is on no drive any more after that
  std::uint64_t drive_timeout_seconds = 30;
  std::string cluster_listen;                // empty: no cluster port until `gabion admin cluster init`
  std::string cluster_advertise;             // what other nodes connect to; empty: cluster_listen
  std::vector<std::string> cluster_join;     // nodes of the cluster to join, any of which will do
  std::string cluster_token;
  std::string cluster_create = "yes";
  std::string cluster_marker;
  std::string cluster_machine_id;
  std::vector<std::string> cluster_domain;   // failure domain above the node, widest first
  std::vector<std::string> cluster_roles = {"gateway", "metadata", "chunkserver"};
  std::uint64_t cluster_out_after_seconds = 600;
  std::string audit_log = "on";
  std::string audit_directory;               // empty: on the drives
  std::string audit_on_failure = "continue";
  std::uint64_t audit_keep_seconds = 90 * 86400;
  std::uint64_t audit_keep_bytes = 10ull << 30;
  std::string audit_webhook;
  std::string audit_webhook_authorization_file;
  std::string audit_syslog;
  std::string audit_ca_file;
  std::string audit_certificate, audit_key;
  std::string usage_durable = "no";
  std::string usage_prices;
  std::string log_level = "info";
  std::string log_format = "auto";
  std::uint64_t lifecycle_day_seconds = 86400;
  std::uint64_t lifecycle_interval_seconds = 86400;
  std::uint64_t access_logs_interval_seconds = 300;
  std::uint64_t backup_interval_seconds = 60;
  std::vector<std::string> events_webhooks;             // NAME=URL
  std::vector<std::string> events_targets;              // NAME=URL of brokers
  std::vector<std::string> events_authorization_files;  // NAME=FILE
  std::vector<std::string> events_tenants;              // NAME=TENANT
  std::string events_ca_file;
  std::uint64_t events_records_per_message = 200;
  std::string s3_metrics = "token";          // or public
  std::string master_key = "auto";           // or vault, sealed
  std::string vault_address;
  std::string vault_key = "gabion";
  std::string vault_mount = "transit";
  std::string vault_namespace;
  std::string vault_token_file;
  std::string vault_role_id_file;
  std::string vault_secret_id_file;
  std::string vault_ca_file;
  std::string vault_approle_mount = "approle";
  std::string vault_client_certificate, vault_client_key;
  std::string customer_keys_over_http = "auto";
  std::string signature_v2 = "yes";
  std::vector<std::string> trusted_proxies;  // addresses and CIDR ranges
  std::string proxy_headers = "auto";
  std::vector<std::string> proxy_protocol;  // names of ports
  std::string disk_api = "on", disk_webdav = "on", disk_links = "on", disk_homes = "on";
  std::string disk_url;  // empty: the scheme and host of each request
  std::uint64_t disk_history_days = 30;
  std::string disk_previews = "on";
  std::uint64_t disk_preview_cache_bytes = 128 << 20;
  std::string web_url;     // empty: the S3 port does not serve the web application
  std::string web_listen;  // empty: the web application is only on the admin port
  std::string web_s3_url;  // empty: the scheme and host of each request, with the S3 port
  std::string web_plain_http = "no";
  std::string web_installers;  // empty: none are offered
  std::string openid_issuer;  // empty: no sign-in with OpenID Connect
  std::string openid_client_id, openid_client_secret_file, openid_name;
  std::string openid_tenant = "default", openid_user_claim = "email", openid_create_users = "no";
  std::uint64_t openid_check_seconds = 0;
  std::string swift_api = "on";
  std::string swift_url;  // empty: the scheme and host of each request
  std::uint64_t swift_token_seconds = 86400;
  std::vector<std::string> swift_domains;
  std::string swift_cname_lookup = "off";        // "on", or a nameserver
  std::vector<std::string> swift_service_users;  // TENANT:USER
  std::uint64_t swift_keep_expired_seconds = 0;
  std::string keystone_url;  // empty: no external Keystone
  std::string keystone_ca_file;
  std::vector<std::string> keystone_projects;  // PROJECT_ID=TENANT
  std::vector<std::string> keystone_operator_roles = {"admin", "member", "swiftoperator"};
  std::vector<std::string> keystone_reader_roles = {"reader"};
  std::vector<std::string> keystone_reseller_roles;
  std::vector<std::string> keystone_service_roles;

  // These are no settings. The command that starts the node finds them.
  std::vector<std::string> bucket_folders;  // empty folders that new drives may have, and that become buckets
  std::vector<std::string> warnings;        // for the log
  std::set<std::string> given;              // the keys of the settings that are not left to their defaults

  bool speaks_tls() const { return !tls_certificates.empty() || !acme_directory.empty(); }
  bool takes_customer_keys_over_http() const {
    return customer_keys_over_http == "auto" ? !speaks_tls() : customer_keys_over_http == "yes";
  }
};

enum class Unit { number, bytes, seconds };

struct Number {
  std::uint64_t Config::* member;
  Unit unit;
  std::uint64_t least;
  std::uint64_t most;
};
using Target = std::variant<std::string Config::*, std::vector<std::string> Config::*, Number>;

struct Option {
  std::string_view key;   // in TOML, dotted: "tls.certificate"
  std::string_view flag;  // "--tls-certificate"
  std::string_view env;   // "GABION_TLS_CERTIFICATE"
  std::string_view help;
  Target target;
};

std::span<const Option> options();

// Where a value came from: "default", "file:3:1", "GABION_LISTEN", "--listen".
using Origins = std::map<std::string, std::string, std::less<>>;

struct Loaded {
  Config config;
  Origins origins;  // by key
};

// Texts as given on the command line, by key. The texts of a list add up.
using Flags = std::multimap<std::string, std::string>;

// A value that `gabion server` has derived. It comes after the GABION_* variables, or before the file if it is a default. Its
// items add to those of a list that has more than its default.
struct Preset {
  std::string key, text;
  std::string origin = "default";
};

// `file` is a path or empty; `getenv` looks a variable up (nullptr when unset).
Result<Loaded> load(const std::string& file, const Flags& flags, const std::function<const char*(const char*)>& getenv,
                    const std::vector<Preset>& presets = {});

// The effective configuration as TOML, with where each value came from as a comment.
std::string show(const Loaded& loaded);

// A commented file with every setting and its default: conf/gabion.toml is this text.
std::string sample();

}  // namespace gabion::serve
