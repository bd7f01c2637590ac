#include "server/config/config.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <fmt/ranges.h>
#include <functional>
#include <toml++/toml.h>

#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/config/checks.h"
#include "server/config/machine.h"
#include "server/config/values.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kAny = ~0ull;
constexpr std::uint64_t kDay = 86400;
constexpr std::size_t kConfigBytesMax = 1 << 20;

const std::array kOptions = {
    Option{"drives", "", "GABION_DRIVES", "data directories, one per drive; /mnt/drive{1...6} expands", &Config::drives},
    Option{"replace", "--replace", "GABION_REPLACE", "empty directories, listed among the drives, that replace lost drives",
           &Config::replace},
    Option{"accept_older_metadata", "--accept-older-metadata", "GABION_ACCEPT_OLDER_METADATA",
           "the code from a refused start: gives up the changes that the drives have and the metadata lacks",
           &Config::accept_older_metadata},
    Option{"listen", "--listen", "GABION_LISTEN", "address and port of the S3 API", &Config::listen},
    Option{"admin.listen", "--admin-listen", "GABION_ADMIN_LISTEN",
           "address and port of the admin API, console, metrics and health checks",
           &Config::admin_listen},
    Option{"admin.metrics", "--admin-metrics", "GABION_ADMIN_METRICS",
           "who may read /metrics on the admin port: public (all who reach it) or local (this machine)", &Config::admin_metrics},
    Option{"threads", "--threads", "GABION_THREADS",
           "number of request threads; 0: one per core, within the CPU affinity and the cgroup's quota",
           Number{&Config::threads, Unit::number, 0, 1024}},
    Option{"turns", "--turns", "GABION_TURNS", "maximum concurrent requests per thread while several tenants are active",
           Number{&Config::turns, Unit::number, 4, 4096}},
    Option{"region", "--region", "GABION_REGION", "region name used in request signatures", &Config::region},
    Option{"domains", "--domain", "GABION_DOMAINS", "domains for virtual-host requests: bucket.DOMAIN", &Config::domains},
    Option{"s3.object_ownership", "--object-ownership", "GABION_OBJECT_OWNERSHIP",
           "default object ownership of new buckets: BucketOwnerEnforced (no ACLs), BucketOwnerPreferred or ObjectWriter; "
           "holds for the whole cluster",
           &Config::object_ownership},
    Option{"s3.create_again", "--create-again", "GABION_CREATE_AGAIN",
           "whether creating a bucket that the caller already owns succeeds, as in AWS us-east-1: yes or no",
           &Config::create_again},
    Option{"s3.any_region", "--any-region", "GABION_ANY_REGION",
           "whether signatures and location constraints may name any region, as with a MinIO that has none set: yes or no",
           &Config::any_region},
    Option{"s3.leading_slash", "--leading-slash", "GABION_LEADING_SLASH",
           "slashes at the start of a key: keep, or drop as MinIO does; holds for the whole cluster", &Config::leading_slash},
    Option{"s3.object_acls", "--object-acls", "GABION_OBJECT_ACLS",
           "ACL headers of new objects and buckets: apply, or ignore as MinIO does, which also rejects later grants; holds "
           "for the whole cluster",
           &Config::object_acls},
    Option{"s3.policy_rules", "--policy-rules", "GABION_POLICY_RULES",
           "which actions cover versions, tags of uploads and the list of buckets: aws or minio; holds for the whole cluster",
           &Config::policy_rules},
    Option{"s3.cors_origins", "--cors-origin", "GABION_CORS_ORIGINS",
           "origins whose pages may send any request to a bucket without CORS rules; each may have one *", &Config::cors_origins},
    Option{"s3.default_buckets", "--default-bucket", "GABION_DEFAULT_BUCKETS",
           "buckets to create at the start if they are missing; NAME:download, NAME:upload and NAME:public are open to anybody",
           &Config::default_buckets},
    Option{"s3.metrics", "--s3-metrics", "GABION_S3_METRICS",
           "who may read metrics at MinIO's paths of the S3 port: token (MinIO's `mc admin prometheus generate`) or public",
           &Config::s3_metrics},
    Option{"s3.website_domains", "--website-domain", "GABION_WEBSITE_DOMAINS",
           "domains that serve buckets as websites (bucket.DOMAIN); use TENANT:DOMAIN for a tenant's buckets",
           &Config::website_domains},
    Option{"disk.api", "--disk-api", "GABION_DISK_API", "serve the disk API on the S3 port: on or off", &Config::disk_api},
    Option{"disk.webdav", "--webdav", "GABION_WEBDAV", "serve disks over WebDAV on the S3 port: on or off", &Config::disk_webdav},
    Option{"disk.links", "--share-links", "GABION_SHARE_LINKS", "allow public share links: on or off", &Config::disk_links},
    Option{"disk.homes", "--home-disks", "GABION_HOME_DISKS", "give each user a home disk at the first sign-in: on or off",
           &Config::disk_homes},
    Option{"disk.url", "--disk-url", "GABION_DISK_URL", "base URL of share links; empty: web.url, or the host of each request",
           &Config::disk_url},
    Option{"disk.history_days", "--disk-history-days", "GABION_DISK_HISTORY_DAYS",
           "days for which a new disk keeps deleted and overwritten files",
           Number{&Config::disk_history_days, Unit::number, 1, 36500}},
    Option{"disk.previews", "--previews", "GABION_PREVIEWS", "make thumbnails and PDF previews on the server: on or off",
           &Config::disk_previews},
    Option{"disk.preview_cache", "--preview-cache", "GABION_PREVIEW_CACHE", "memory for finished thumbnails and previews",
           Number{&Config::disk_preview_cache_bytes, Unit::bytes, 1 << 20, kAny}},
    Option{"web.url", "--web-url", "GABION_WEB_URL",
           "address at which the S3 port also serves the web application, such as https://files.example.com; empty: none",
           &Config::web_url},
    Option{"web.listen", "--web-listen", "GABION_WEB_LISTEN",
           "address and port that serve only the web application, without the cluster's pages; empty: none", &Config::web_listen},
    Option{"web.s3_url", "--web-s3-url", "GABION_WEB_S3_URL",
           "URL at which browsers reach the S3 port; empty: web.url, or the page finds out", &Config::web_s3_url},
    Option{"web.plain_http", "--web-plain-http", "GABION_WEB_PLAIN_HTTP",
           "let browsers on other machines sign in without TLS: yes or no", &Config::web_plain_http},
    Option{"web.installers", "--web-installers", "GABION_WEB_INSTALLERS",
           "directory with installers of the sync client, which signed-in users can download; empty: none",
           &Config::web_installers},
    Option{"openid.issuer", "--openid-issuer", "GABION_OPENID_ISSUER",
           "URL of an OpenID Connect provider for signing in to the web application; empty: none", &Config::openid_issuer},
    Option{"openid.client_id", "--openid-client-id", "GABION_OPENID_CLIENT_ID", "client ID at that provider",
           &Config::openid_client_id},
    Option{"openid.client_secret_file", "--openid-client-secret-file", "GABION_OPENID_CLIENT_SECRET_FILE",
           "file with the client secret; empty: a public client", &Config::openid_client_secret_file},
    Option{"openid.tenant", "--openid-tenant", "GABION_OPENID_TENANT", "tenant whose users sign in with that provider",
           &Config::openid_tenant},
    Option{"openid.user_claim", "--openid-user-claim", "GABION_OPENID_USER_CLAIM",
           "claim that holds the name of the user; users must not be able to choose its value", &Config::openid_user_claim},
    Option{"openid.create_users", "--openid-create-users", "GABION_OPENID_CREATE_USERS",
           "create users at their first sign-in: no, yes, or @DOMAIN for the names that end so", &Config::openid_create_users},
    Option{"openid.check_interval", "--openid-check-interval", "GABION_OPENID_CHECK_INTERVAL",
           "interval between checks that the provider still admits each user, with refresh tokens; 0: never",
           Number{&Config::openid_check_seconds, Unit::seconds, 0, kDay}},
    Option{"openid.name", "--openid-name", "GABION_OPENID_NAME", "name of the provider on the sign-in page; empty: its host",
           &Config::openid_name},
    Option{"swift.api", "--swift", "GABION_SWIFT", "serve the Swift API on the S3 port: on or off", &Config::swift_api},
    Option{"swift.url", "--swift-url", "GABION_SWIFT_URL",
           "base URL that sign-in gives to clients; empty: the scheme and host of each request", &Config::swift_url},
    Option{"swift.token_lifetime", "--swift-token-lifetime", "GABION_SWIFT_TOKEN_LIFETIME", "lifetime of Swift tokens",
           Number{&Config::swift_token_seconds, Unit::seconds, 1, 30 * kDay}},
    Option{"swift.domains", "--swift-domain", "GABION_SWIFT_DOMAINS",
           "domains whose hosts name Swift accounts and containers: container.tenant.DOMAIN", &Config::swift_domains},
    Option{"swift.cname_lookup", "--swift-cname-lookup", "GABION_SWIFT_CNAME_LOOKUP",
           "also serve DNS aliases of such hosts: off, on, or the IPv4[:PORT] of a nameserver", &Config::swift_cname_lookup},
    Option{"swift.service_users", "--swift-service-user", "GABION_SWIFT_SERVICE_USERS",
           "TENANT:USER whose token opens SERVICE_ accounts when it is sent as X-Service-Token", &Config::swift_service_users},
    Option{"swift.keep_expired", "--swift-keep-expired", "GABION_SWIFT_KEEP_EXPIRED",
           "time for which expired objects are kept, and reachable with X-Open-Expired",
           Number{&Config::swift_keep_expired_seconds, Unit::seconds, 0, 365 * kDay}},
    Option{"keystone.url", "--keystone-url", "GABION_KEYSTONE_URL",
           "URL of an external Keystone whose tokens the Swift API accepts; empty: none", &Config::keystone_url},
    Option{"keystone.ca_file", "--keystone-ca-file", "GABION_KEYSTONE_CA_FILE",
           "PEM file of CA certificates to trust for Keystone, in addition to the system's", &Config::keystone_ca_file},
    Option{"keystone.projects", "--keystone-project", "GABION_KEYSTONE_PROJECTS",
           "PROJECT_ID=TENANT; any other project uses the tenant that is named like its ID", &Config::keystone_projects},
    Option{"keystone.operator_roles", "--keystone-operator-roles", "GABION_KEYSTONE_OPERATOR_ROLES",
           "Keystone roles with full access to their project's account", &Config::keystone_operator_roles},
    Option{"keystone.reader_roles", "--keystone-reader-roles", "GABION_KEYSTONE_READER_ROLES",
           "Keystone roles with read access to their project's account", &Config::keystone_reader_roles},
    Option{"keystone.reseller_roles", "--keystone-reseller-roles", "GABION_KEYSTONE_RESELLER_ROLES",
           "Keystone roles that act as reseller admin, like the cluster's root user", &Config::keystone_reseller_roles},
    Option{"keystone.service_roles", "--keystone-service-roles", "GABION_KEYSTONE_SERVICE_ROLES",
           "Keystone roles whose token opens SERVICE_ accounts when it is sent as X-Service-Token",
           &Config::keystone_service_roles},
    Option{"master_key", "--master-key", "GABION_MASTER_KEY_FROM",
           "master key source: auto (GABION_MASTER_KEY, GABION_MASTER_KEY_FILE, or the drives), vault, or sealed (supplied with "
           "gabion admin unseal after each start)", &Config::master_key},
    Option{"customer_keys_over_http", "--customer-keys-over-http", "GABION_CUSTOMER_KEYS_OVER_HTTP",
           "allow customer-provided keys (SSE-C) without TLS: yes, no, or auto (only if the node has no certificate, e.g. behind "
           "a TLS-terminating proxy)",
           &Config::customer_keys_over_http},
    Option{"signature_v2", "--signature-v2", "GABION_SIGNATURE_V2",
           "accept legacy Signature Version 2, which boto3 uses for presigned URLs by default: yes or no",
           &Config::signature_v2},
    Option{"trusted_proxies", "--trusted-proxies", "GABION_TRUSTED_PROXIES",
           "addresses or CIDR ranges of reverse proxies that may report the client's address and scheme; empty: none",
           &Config::trusted_proxies},
    Option{"proxy_headers", "--proxy-headers", "GABION_PROXY_HEADERS",
           "headers that the trusted proxies set: x-forwarded, forwarded, or auto (either; rejects requests where they disagree)",
           &Config::proxy_headers},
    Option{"proxy_protocol", "--proxy-protocol", "GABION_PROXY_PROTOCOL",
           "ports on which trusted proxies must send a PROXY protocol header (v1 or v2): s3, admin, redirect, web; empty: none",
           &Config::proxy_protocol},
    Option{"tls.certificate", "--tls-certificate", "GABION_TLS_CERTIFICATE",
           "PEM certificate chain files; the first that matches the requested host (SNI) is served, otherwise the first",
           &Config::tls_certificates},
    Option{"tls.key", "--tls-key", "GABION_TLS_KEY", "PEM private key files, in the same order as the certificates",
           &Config::tls_keys},
    Option{"tls.hsts", "--hsts", "GABION_TLS_HSTS",
           "max-age of the Strict-Transport-Security header; 0: no header",
           Number{&Config::tls_hsts_seconds, Unit::seconds, 0, 10 * 365 * kDay}},
    Option{"tls.redirect_listen", "--redirect-listen", "GABION_TLS_REDIRECT_LISTEN",
           "address and port, normally 80, for HTTP-to-HTTPS redirects and ACME challenges; empty: disabled",
           &Config::tls_redirect_listen},
    Option{"acme.directory", "--acme-directory", "GABION_ACME_DIRECTORY",
           "ACME directory URL of the CA that issues certificates; empty: disabled",
           &Config::acme_directory},
    Option{"acme.names", "--acme-names", "GABION_ACME_NAMES", "host names to request a certificate for", &Config::acme_names},
    Option{"acme.contact", "--acme-contact", "GABION_ACME_CONTACT", "contact email addresses for the CA",
           &Config::acme_contacts},
    Option{"acme.terms_agreed", "--acme-terms-agreed", "GABION_ACME_TERMS_AGREED",
           "yes: you have read and accept the CA's terms of service", &Config::acme_terms_agreed},
    Option{"acme.ca_file", "--acme-ca-file", "GABION_ACME_CA_FILE",
           "PEM file of CA certificates to trust for the ACME server, in addition to the system's",
           &Config::acme_ca_file},
    Option{"acme.eab_key_id", "--acme-eab-key-id", "GABION_ACME_EAB_KEY_ID",
           "key ID for CAs that require an external account binding", &Config::acme_eab_key_id},
    Option{"acme.eab_key_file", "--acme-eab-key-file", "GABION_ACME_EAB_KEY_FILE",
           "file with the HMAC key of the external account binding, in base64url", &Config::acme_eab_key_file},
    Option{"acme.state", "--acme-state", "GABION_ACME_STATE",
           "directory that stores the ACME account key, the certificate and its key", &Config::acme_state},
    Option{"storage_class.standard", "--standard", "GABION_STANDARD",
           "data+parity shards of STANDARD in a new cluster, e.g. 4+2; empty: automatic. Later: gabion admin class set",
           &Config::standard_class},
    Option{"memory.total", "--memory-total", "GABION_MEMORY_TOTAL",
           "memory that the node sizes itself for; 0: RAM or the cgroup's limit. Below 2 GiB, the default caches are smaller",
           Number{&Config::memory_total_bytes, Unit::bytes, 0, kAny}},
    Option{"memory.budget", "--memory", "GABION_MEMORY",
           "memory for data in flight, parsed request bodies and responses; 0: a quarter of memory.total. When it is "
           "exhausted, requests wait, then get 503 SlowDown",
           Number{&Config::memory_bytes, Unit::bytes, 0, kAny}},
    Option{"memory.wait", "--memory-wait", "GABION_MEMORY_WAIT", "how long a request waits for memory",
           Number{&Config::memory_wait_seconds, Unit::seconds, 0, 3600}},
    Option{"memory.metadata_cache", "--metadata-cache", "GABION_METADATA_CACHE",
           "minimum size of the metadata cache; it grows with the metadata, up to an eighth of memory.total",
           Number{&Config::metadata_cache_bytes, Unit::bytes, 1 << 20, kAny}},
    Option{"memory.metadata_write_buffer", "--metadata-write-buffer", "GABION_METADATA_WRITE_BUFFER",
           "memory for metadata changes that are not in table files yet, shared by all groups of the node; each metadata drive "
           "reserves as much space",
           Number{&Config::metadata_write_buffer_bytes, Unit::bytes, 4 << 20, 4ull << 30}},
    Option{"memory.raft_entries", "--raft-entries", "GABION_RAFT_ENTRIES",
           "memory for recent log entries, shared by all groups of the node; a replica that is further behind gets a snapshot",
           Number{&Config::raft_entry_bytes, Unit::bytes, 1 << 20, kAny}},
    Option{"metadata.drives", "--metadata-drives", "GABION_METADATA_DRIVES",
           "two or more directories, such as on SSDs, that hold the metadata instead of the data drives",
           &Config::metadata_drives},
    Option{"metadata.table_size", "--metadata-table-size", "GABION_METADATA_TABLE_SIZE", "size of one metadata table file",
           Number{&Config::metadata_table_bytes, Unit::bytes, 64 << 10, 64 << 20}},
    Option{"metadata.open_files", "--metadata-open-files", "GABION_METADATA_OPEN_FILES",
           "files that each metadata group keeps open at most", Number{&Config::metadata_open_files, Unit::number, 20, 1 << 20}},
    Option{"limits.connections", "--connections", "GABION_CONNECTIONS",
           "maximum concurrent connections on each port; lowered if the open file limit is too small for it",
           Number{&Config::connections, Unit::number, 1, 1000000}},
    Option{"limits.header_timeout", "--header-timeout", "GABION_HEADER_TIMEOUT", "timeout for receiving the request headers",
           Number{&Config::header_timeout_seconds, Unit::seconds, 1, kDay}},
    Option{"limits.idle_timeout", "--idle-timeout", "GABION_IDLE_TIMEOUT", "timeout for idle connections",
           Number{&Config::idle_timeout_seconds, Unit::seconds, 1, kDay}},
    Option{"limits.body_rate", "--body-rate", "GABION_BODY_RATE",
           "minimum transfer rate of a request body in bytes per second, after a 30-second grace period",
           Number{&Config::body_bytes_per_second, Unit::bytes, 0, kAny}},
    Option{"limits.shutdown", "--shutdown", "GABION_SHUTDOWN", "time allowed for requests to finish after SIGTERM",
           Number{&Config::shutdown_seconds, Unit::seconds, 0, kDay}},
    Option{"limits.shutdown_delay", "--shutdown-delay", "GABION_SHUTDOWN_DELAY",
           "time after SIGTERM for which the node reports not ready but still serves, so that load balancers notice",
           Number{&Config::shutdown_delay_seconds, Unit::seconds, 0, 3600}},
    Option{"background.gc_grace", "--gc-grace", "GABION_GC_GRACE", "how long deleted data is kept before garbage collection",
           Number{&Config::gc_grace_seconds, Unit::seconds, 1, 365 * kDay}},
    Option{"background.scrub_interval", "--scrub-interval", "GABION_SCRUB_INTERVAL",
           "interval between scrubs, which read and verify all stored data; 0: manual only",
           Number{&Config::scrub_interval_seconds, Unit::seconds, 0, 3650 * kDay}},
    Option{"background.orphans_interval", "--orphans-interval", "GABION_ORPHANS_INTERVAL",
           "interval between scans for orphaned shards; 0: manual only",
           Number{&Config::orphans_interval_seconds, Unit::seconds, 0, 3650 * kDay}},
    Option{"background.orphans_memory", "--orphans-memory", "GABION_ORPHANS_MEMORY",
           "memory for the orphan scan, 8 bytes per shard; with less, the scan reads the metadata several times",
           Number{&Config::orphans_memory_bytes, Unit::bytes, 64 << 10, kAny}},
    Option{"background.repair_rate", "--repair-rate", "GABION_REPAIR_RATE",
           "maximum bytes per second for repair, rebuild, rebalance and scrub on this node; 0: whatever clients leave unused",
           Number{&Config::repair_bytes_per_second, Unit::bytes, 0, kAny}},
    Option{"background.compaction_rate", "--compaction-rate", "GABION_COMPACTION_RATE",
           "maximum bytes per second that compaction writes to each drive",
           Number{&Config::compaction_bytes_per_second, Unit::bytes, 1 << 20, kAny}},
    Option{"background.drive_timeout", "--drive-timeout", "GABION_DRIVE_TIMEOUT",
           "a drive that does not respond for this long is marked as failed",
           Number{&Config::drive_timeout_seconds, Unit::seconds, 1, 3600}},
    Option{"background.erase_within", "--erase-within", "GABION_ERASE_WITHIN",
           "maximum time from the removal of a shard until its bytes are erased from the drive",
           Number{&Config::erase_within_seconds, Unit::seconds, 1, 3650 * kDay}},
    Option{"lifecycle.day_seconds", "--lifecycle-day", "GABION_LIFECYCLE_DAY_SECONDS",
           "length of a day in lifecycle rules; change it only for testing",
           Number{&Config::lifecycle_day_seconds, Unit::seconds, 1, kDay}},
    Option{"lifecycle.interval", "--lifecycle-interval", "GABION_LIFECYCLE_INTERVAL",
           "interval between lifecycle runs, counted from midnight",
           Number{&Config::lifecycle_interval_seconds, Unit::seconds, 1, 30 * kDay}},
    Option{"access_logs.interval", "--access-logs-interval", "GABION_ACCESS_LOGS_INTERVAL",
           "interval between deliveries of bucket access logs; must be the same on all nodes",
           Number{&Config::access_logs_interval_seconds, Unit::seconds, 1, kDay}},
    Option{"backup.interval", "--backup-interval", "GABION_BACKUP_INTERVAL",
           "interval at which backups save the latest changes; must be the same on all nodes",
           Number{&Config::backup_interval_seconds, Unit::seconds, 1, kDay}},
    Option{"cluster.listen", "--cluster-listen", "GABION_CLUSTER_LISTEN",
           "address and port for traffic between nodes; empty: none, or as set by `gabion admin cluster init`",
           &Config::cluster_listen},
    Option{"cluster.advertise", "--cluster-advertise", "GABION_CLUSTER_ADVERTISE",
           "HOST:PORT at which other nodes reach this one; empty: same as cluster.listen", &Config::cluster_advertise},
    Option{"cluster.join", "--join", "GABION_CLUSTER_JOIN", "HOST:PORT of one or more nodes of the cluster to join",
           &Config::cluster_join},
    Option{"cluster.token", "--token", "GABION_CLUSTER_TOKEN",
           "one-time join token from `gabion admin cluster token`; needed only for the first start",
           &Config::cluster_token},
    Option{"cluster.create", "--cluster-create", "GABION_CLUSTER_CREATE",
           "create a new cluster when all drives are empty: yes or no; no protects against drives that are not mounted",
           &Config::cluster_create},
    Option{"cluster.marker", "--cluster-marker", "GABION_CLUSTER_MARKER",
           "file outside the drives that remembers the node; while it exists, the node does not start with empty drives",
           &Config::cluster_marker},
    Option{"cluster.machine_id", "--machine-id", "GABION_CLUSTER_MACHINE_ID",
           "any text that tells this machine from a clone; default: /etc/machine-id and the addresses of its network cards",
           &Config::cluster_machine_id},
    Option{"cluster.domain", "--domain-path", "GABION_CLUSTER_DOMAIN",
           "failure domains above the node, widest first, e.g. zone, rack; all nodes need the same number of levels",
           &Config::cluster_domain},
    Option{"cluster.roles", "--roles", "GABION_CLUSTER_ROLES", "roles of this node: gateway, metadata, chunkserver",
           &Config::cluster_roles},
    Option{"cluster.out_after", "--out-after", "GABION_CLUSTER_OUT_AFTER",
           "how long a node or drive may be offline before it is marked out and its data is rebuilt",
           Number{&Config::cluster_out_after_seconds, Unit::seconds, 1, 365 * kDay}},
    Option{"vault.address", "--vault-address", "GABION_VAULT_ADDRESS", "URL of the Vault server that wraps the master key",
           &Config::vault_address},
    Option{"vault.key", "--vault-key", "GABION_VAULT_KEY", "key name in Vault's transit engine", &Config::vault_key},
    Option{"vault.mount", "--vault-mount", "GABION_VAULT_MOUNT", "mount path of the transit engine", &Config::vault_mount},
    Option{"vault.namespace", "--vault-namespace", "GABION_VAULT_NAMESPACE", "Vault Enterprise namespace; empty: none",
           &Config::vault_namespace},
    Option{"vault.token_file", "--vault-token-file", "GABION_VAULT_TOKEN_FILE",
           "file with a Vault token; the alternative is AppRole",
           &Config::vault_token_file},
    Option{"vault.role_id_file", "--vault-role-id-file", "GABION_VAULT_ROLE_ID_FILE", "file with the AppRole role ID",
           &Config::vault_role_id_file},
    Option{"vault.secret_id_file", "--vault-secret-id-file", "GABION_VAULT_SECRET_ID_FILE", "file with the AppRole secret ID",
           &Config::vault_secret_id_file},
    Option{"vault.approle_mount", "--vault-approle-mount", "GABION_VAULT_APPROLE_MOUNT",
           "mount path of the AppRole method, below auth/", &Config::vault_approle_mount},
    Option{"vault.client_certificate", "--vault-client-certificate", "GABION_VAULT_CLIENT_CERTIFICATE",
           "PEM file with a TLS client certificate to show to Vault", &Config::vault_client_certificate},
    Option{"vault.client_key", "--vault-client-key", "GABION_VAULT_CLIENT_KEY",
           "PEM file with its key; empty: the key is in the certificate's file", &Config::vault_client_key},
    Option{"vault.ca_file", "--vault-ca-file", "GABION_VAULT_CA_FILE",
           "PEM file of CA certificates to trust in addition to the system's", &Config::vault_ca_file},
    Option{"audit.log", "--audit-log", "GABION_AUDIT_LOG", "record every request and operator action: on or off",
           &Config::audit_log},
    Option{"audit.directory", "--audit-directory", "GABION_AUDIT_DIRECTORY",
           "audit log directory; empty: encrypted copies on several drives", &Config::audit_directory},
    Option{"audit.on_failure", "--audit-on-failure", "GABION_AUDIT_ON_FAILURE",
           "when the audit log cannot be written: continue (count the lost records) or refuse (reject all changes)",
           &Config::audit_on_failure},
    Option{"audit.keep", "--audit-keep", "GABION_AUDIT_KEEP", "retention period of audit records",
           Number{&Config::audit_keep_seconds, Unit::seconds, 3600, 3650 * kDay}},
    Option{"audit.keep_bytes", "--audit-keep-bytes", "GABION_AUDIT_KEEP_BYTES",
           "maximum size of the audit log on this node; the oldest records are deleted first",
           Number{&Config::audit_keep_bytes, Unit::bytes, 64 << 20, kAny}},
    Option{"audit.webhook", "--audit-webhook", "GABION_AUDIT_WEBHOOK",
           "http:// or https:// URL that receives all records as JSON lines", &Config::audit_webhook},
    Option{"audit.webhook_authorization_file", "--audit-webhook-authorization-file", "GABION_AUDIT_WEBHOOK_AUTHORIZATION_FILE",
           "file with the Authorization header value for the audit webhook", &Config::audit_webhook_authorization_file},
    Option{"audit.syslog", "--audit-syslog", "GABION_AUDIT_SYSLOG",
           "syslog server that receives all records: tls://HOST:PORT, tcp://HOST:PORT or udp://HOST:PORT", &Config::audit_syslog},
    Option{"audit.certificate", "--audit-certificate", "GABION_AUDIT_CERTIFICATE",
           "PEM file with a TLS client certificate to show to the webhook and syslog", &Config::audit_certificate},
    Option{"audit.key", "--audit-key", "GABION_AUDIT_KEY", "PEM file with its key; empty: the key is in the certificate's file",
           &Config::audit_key},
    Option{"audit.ca_file", "--audit-ca-file", "GABION_AUDIT_CA_FILE",
           "PEM file of CA certificates to trust for the webhook and syslog, in addition to the system's",
           &Config::audit_ca_file},
    Option{"usage.durable", "--usage-durable", "GABION_USAGE_DURABLE",
           "yes: make usage durable before each response; no: a power cut loses up to five seconds of usage",
           &Config::usage_durable},
    Option{"usage.prices", "--usage-prices", "GABION_USAGE_PRICES",
           "price list file for the bills that tenants see; must be the same on all nodes", &Config::usage_prices},
    Option{"events.webhooks", "--events-webhook", "GABION_EVENTS_WEBHOOKS",
           "NAME=URL of webhooks that tenants may use for event notifications; must be the same on all nodes",
           &Config::events_webhooks},
    Option{"events.targets", "--events-target", "GABION_EVENTS_TARGETS",
           "NAME=URL of Kafka, NATS or AMQP brokers for event notifications; must be the same on all nodes",
           &Config::events_targets},
    Option{"events.authorization_files", "--events-authorization-file", "GABION_EVENTS_AUTHORIZATION_FILES",
           "NAME=FILE or NAME=env:VARIABLE with the Authorization header value for a webhook",
           &Config::events_authorization_files},
    Option{"events.tenants", "--events-tenant", "GABION_EVENTS_TENANTS",
           "NAME=TENANT for each tenant that may use a webhook or broker; one that is not named here is open to all",
           &Config::events_tenants},
    Option{"events.records_per_message", "--events-records-per-message", "GABION_EVENTS_RECORDS_PER_MESSAGE",
           "maximum number of events in one message to a webhook",
           Number{&Config::events_records_per_message, Unit::number, 1, 200}},
    Option{"events.ca_file", "--events-ca-file", "GABION_EVENTS_CA_FILE",
           "PEM file of CA certificates to trust for webhooks and brokers, in addition to the system's", &Config::events_ca_file},
    Option{"log.level", "--log-level", "GABION_LOG_LEVEL", "debug, info, warn or error; reloaded on SIGHUP",
           &Config::log_level},
    Option{"log.format", "--log-format", "GABION_LOG_FORMAT", "auto (text on a terminal, JSON otherwise), text or json",
           &Config::log_format},
};

const Option* find_option(std::string_view key) {
  for (const Option& option : kOptions) {
    if (option.key == key) return &option;
  }
  return nullptr;
}

// The text that assign() takes for a TOML value, or nullopt for a type that the setting cannot have.
std::optional<std::string> toml_text(const toml::node& node, const Option& option) {
  if (const auto* text = node.as_string()) return text->get();
  if (const auto* number = node.as_integer()) return std::to_string(number->get());
  if (const auto* flag = node.as_boolean()) return flag->get() ? "true" : "false";
  const auto* real = node.as_floating_point();
  if (real != nullptr && std::holds_alternative<Number>(option.target)) return fmt::format("{}", real->get());
  return std::nullopt;
}

Result<void> assign_toml(Config& config, const Option& option, const toml::node& node) {
  const Error wrong_type(Errc::invalid, "it must be a string, a number or a list of strings");
  const auto* array = node.as_array();
  if (array == nullptr) {
    const auto text = toml_text(node, option);
    if (!text || (node.is_boolean() && !is_switch(option))) return wrong_type;
    return assign(config, option, *text);
  }
  std::vector<std::string> items;
  for (const toml::node& item : *array) {
    if (!item.is_string()) return wrong_type;
    if (!item.as_string()->get().empty()) items.push_back(item.as_string()->get());
  }
  if (list_of(config, option) == nullptr) return assign(config, option, fmt::format("{}", fmt::join(items, ",")));
  assign_items(config, option, std::move(items));
  return {};
}

Error unknown_setting(const std::string& where, const std::string& key) {
  std::vector<std::string> keys;
  keys.reserve(kOptions.size());
  for (const Option& option : kOptions) keys.emplace_back(option.key);
  std::string nearest = nearest_word(key, keys);
  if (nearest.empty()) nearest = nearest_word(key.substr(key.rfind('.') + 1), keys);  // it is in the wrong table
  const std::string hint = nearest.empty() ? "" : fmt::format("; did you mean '{}'?", nearest);
  return {Errc::invalid, fmt::format("{}: unknown setting '{}'{}", where, key, hint)};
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
    if (option == nullptr) return unknown_setting(where, key);
    if (auto done = assign_toml(loaded.config, *option, node); !done) {
      return done.error().within(fmt::format("{}: {}", where, key)).as(Errc::invalid);
    }
    loaded.origins[key] = where;
  }
  return {};
}

Result<void> load_file(const std::string& file, Loaded& loaded) {
  TRY(const std::string text, read_text_file(file, kConfigBytesMax));
  toml::table table;
  try {
    table = toml::parse(text);
  } catch (const toml::parse_error& error) {
    const auto& at = error.source().begin;
    return Error(Errc::invalid, fmt::format("{}:{}:{}: {}", file, at.line, at.column, error.description()));
  }
  return load_table(table, "", file, loaded);
}

Result<void> load_presets(const std::vector<Preset>& presets, bool defaults, Loaded& loaded) {
  for (const Preset& preset : presets) {
    if ((preset.origin == "default") != defaults) continue;
    const Option& option = *find_option(preset.key);
    std::vector<std::string>* const list = list_of(loaded.config, option);
    const bool adds = list != nullptr && loaded.origins[preset.key] != "default";
    const std::vector<std::string> earlier = adds ? *list : std::vector<std::string>();
    if (auto done = assign(loaded.config, option, preset.text); !done) {
      return done.error().within(preset.origin).as(Errc::invalid);
    }
    if (adds) list->insert(list->begin(), earlier.begin(), earlier.end());
    loaded.origins[preset.key] = preset.origin;
  }
  return {};
}

}  // namespace

std::span<const Option> options() { return kOptions; }

Result<Loaded> load(const std::string& file, const Flags& flags, const std::function<const char*(const char*)>& getenv,
                    const std::vector<Preset>& presets) {
  Loaded loaded;
  for (const Option& option : kOptions) loaded.origins[std::string(option.key)] = "default";
  TRY_OK(load_presets(presets, true, loaded));
  if (!file.empty()) TRY_OK(load_file(file, loaded));
  for (const Option& option : kOptions) {
    const char* value = getenv(std::string(option.env).c_str());
    if (value == nullptr) continue;
    if (auto done = assign(loaded.config, option, value); !done) {
      return done.error().within(option.env).as(Errc::invalid);
    }
    loaded.origins[std::string(option.key)] = option.env;
  }
  TRY_OK(load_presets(presets, false, loaded));
  for (const auto& [key, text] : flags) {
    const Option* option = find_option(key);
    std::vector<std::string>* const list = list_of(loaded.config, *option);
    const bool is_repeated = list != nullptr && &text != &flags.lower_bound(key)->second;
    const std::vector<std::string> earlier = is_repeated ? *list : std::vector<std::string>();
    if (auto done = assign(loaded.config, *option, text); !done) {
      return done.error().within(option->flag.empty() ? key : option->flag).as(Errc::invalid);
    }
    if (is_repeated) list->insert(list->begin(), earlier.begin(), earlier.end());
    loaded.origins[key] = option->flag.empty() ? "argument" : option->flag;
  }
  for (std::vector<std::string>* const paths : {&loaded.config.drives, &loaded.config.metadata_drives}) {
    for (const std::string& pattern : std::exchange(*paths, {})) {
      TRY(auto names, expand_braces(pattern));
      paths->insert(paths->end(), names.begin(), names.end());
    }
  }
  std::vector<std::string>& drives = loaded.config.drives;
  for (const std::string& path : loaded.config.metadata_drives) std::erase(drives, path);
  if (!drives.empty()) drives.insert(drives.end(), loaded.config.metadata_drives.begin(), loaded.config.metadata_drives.end());
  for (const auto& [key, origin] : loaded.origins) {
    if (origin != "default") loaded.config.given.insert(key);
  }
  TRY_OK(check_config(loaded.config));
  TRY_OK(scale_default_caches(loaded));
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
    return fmt::format("{} = {}  # {}\n", name, value_text(loaded.config, option),
                       printable(loaded.origins.find(option.key)->second));
  });
}

std::string sample() {
  const Config defaults;
  return "# Every setting of `gabion serve --config FILE` with its default. Environment variables and flags override this "
         "file.\n\n" +
         by_table([&](const Option& option, std::string_view name) {
           const std::string flag = option.flag.empty() ? "" : fmt::format(", {}", option.flag);
           return fmt::format("# {} ({}{})\n#{} = {}\n", option.help, option.env, flag, name, value_text(defaults, option));
         });
}

}  // namespace gabion::serve
