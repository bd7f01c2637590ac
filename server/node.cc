#include "server/node.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdlib>
#include <thread>

#include "common/async.h"
#include "common/crypto/aead.h"
#include "common/crypto/hash_relay.h"
#include "common/crypto/md5_lanes.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/audit/refusals.h"
#include "gateway/console/content.h"
#include "gateway/console/files.h"
#include "gateway/console/one_address.h"
#include "gateway/disk/disk_handler.h"
#include "gateway/favorites/sweeper.h"
#include "gateway/http/server.h"
#include "gateway/iam_api/query_api.h"
#include "gateway/iam_api/second_factor.h"
#include "gateway/objects/change_watcher.h"
#include "gateway/s3/rehearsal.h"
#include "gateway/s3/s3_handler.h"
#include "gateway/s3/web/website_pages.h"
#include "maintenance/remotes/remotes.h"
#include "metadata/level.h"
#include "server/admin/front/admin_front.h"
#include "server/admin/front/admin_handler.h"
#include "server/admin/buckets/buckets_api.h"
#include "server/admin/accounts/people_api.h"
#include "server/admin/disks/disk_call.h"
#include "server/admin/health/doctor_api.h"
#include "server/admin/traffic/trace_api.h"
#include "server/front/body_memory.h"
#include "server/front/cluster_probes.h"
#include "server/config/addresses.h"
#include "server/config/descriptors.h"
#include "server/config/event_targets.h"
#include "server/config/http_options.h"
#include "server/config/local_server.h"
#include "server/config/machine.h"
#include "server/config/variables.h"
#include "server/front/console_url.h"
#include "server/front/default_buckets.h"
#include "server/front/leading_slash.h"
#include "server/front/disk_quotas.h"
#include "server/startup/early_ports.h"
#include "server/front/edge_front.h"
#include "server/edges/edges_api.h"
#include "server/startup/guarded_key.h"
#include "server/storage/liveness.h"
#include "server/minio/admin_dialect.h"
#include "server/minio/metrics_route.h"
#include "server/jobs/node_backup.h"
#include "server/front/node_console.h"
#include "server/jobs/node_import.h"
#include "server/jobs/node_ldap.h"
#include "server/front/node_links.h"
#include "server/jobs/node_notices.h"
#include "server/jobs/node_replication.h"
#include "server/jobs/node_reports.h"
#include "server/jobs/node_restore.h"
#include "server/front/node_setup.h"
#include "server/front/node_swift.h"
#include "server/jobs/node_tiering.h"
#include "server/front/node_webdav.h"
#include "server/process/process.h"
#include "server/process/process_metrics.h"
#include "server/process/service_manager.h"
#include "server/storage/storage.h"
#include "server/tls/certificates.h"
#include "server/tls/redirect.h"

namespace gabion::serve {
namespace {

constexpr int kExitUnavailable = 69;  // EX_UNAVAILABLE
constexpr int kExitRemoved = 77;      // EX_NOPERM
constexpr int kExitConfig = 78;       // EX_CONFIG

thread_local gateway::s3::Md5Lanes* t_md5_lanes = nullptr;

// The ports for clients and operators, and the threads that serve them.
class Front {
 public:
  Front(const Config& config, Storage& storage, IoThreads& threads, Clock& clock, Rng& rng, MetricsRegistry& registry,
        gateway::console::Bundle bundle, OutageAlarm& outage);
  Result<void> start(const Certificates& certificates);
  void report_not_ready() { serving_ = false; }
  void stop(Duration grace);
  std::uint16_t port() const { return port_; }  // 0: this node is no gateway
  std::uint16_t admin_port() const { return admin_port_; }
  std::uint16_t web_port() const { return web_port_; }  // 0: there is none

 private:
  Result<void> start_ports(const Certificates& certificates);
  Result<void> add_apis();
  Result<void> start_s3(gateway::http::ServerOptions options);
  Result<void> open_console();
  Result<void> add_swift();
  void add_disks();
  std::function<bool(std::string_view host)> names_bucket() const;
  Result<void> start_redirect(const Certificates& certificates);
  const char* failure() const;  // why /health/live fails, or nullptr
  // As http_options(), with the memory budget and a record of what never reaches a handler.
  gateway::http::ServerOptions options_of(HttpPort port, const net::ListenAddress& address,
                                          const std::shared_ptr<net::TlsContext>& tls);

  const Config& config_;
  Storage& storage_;
  Clock& clock_;
  Rng& rng_;
  MetricsRegistry& registry_;
  const gateway::console::Bundle bundle_;
  std::atomic<bool> serving_{false};
  BodyMemory body_memory_;
  gateway::s3::Options s3_options_;
  gateway::http::HttpMetrics http_metrics_, admin_metrics_, web_metrics_, redirect_metrics_;
  gateway::s3::S3Metrics s3_metrics_;
  std::optional<asio::thread_pool> hashing_;
  std::optional<gateway::s3::HashThreads> hash_threads_;
  std::vector<std::unique_ptr<gateway::s3::Md5Lanes>> lanes_;
  IoThreads& threads_;
  gateway::iam::api::Sessions sessions_;
  gateway::iam::api::NetworkFetch web_;
  gateway::iam::api::IdentityProviders providers_;
  std::optional<gateway::audit::Refusals> refusals_;  // nullopt: there is no audit log
  NodeLdap ldap_;
  Mailbox mailbox_{storage_.tenancy().directory(), clock_, config_.web_url};
  const gateway::iam::api::Backend backend_;
  PeopleApi people_api_{backend_, storage_.metadata(), config_};
  EdgeStore edges_{storage_.metadata(), storage_.blocks().core().deps.keys, clock_};
  EdgesApi edges_api_{{edges_, storage_.metadata(), storage_.tenancy().directory(), storage_.blocks().core().deps.keys, rng_,
                       config_.web_url}};
  std::unique_ptr<NodeReports> reports_;
  gateway::objects::ChangeWatcher watcher_;
  std::optional<TraceApi> trace_api_;
  const std::unique_ptr<gateway::webdav::LockPages> lock_pages_ = open_lock_pages(storage_);
  gateway::webdav::Locks locks_{*lock_pages_, clock_, rng_};
  std::unique_ptr<gateway::objects::Layer> layer_;
  std::optional<gateway::moves::Mover> mover_;
  std::optional<NodeTiering> tiering_;  // its thread outlives the transports of the remotes, which wake it
  std::optional<NodeReplication> replication_;
  std::optional<NodeNotices> notices_;
  std::optional<NodeImport> import_;
  std::optional<NodeBackup> backup_;
  std::optional<NodeRestore> restore_;
  std::optional<BucketsApi> buckets_api_;
  std::optional<DoctorApi> doctor_api_;
  std::unique_ptr<gateway::s3::S3Handler> s3_;
  std::optional<gateway::s3::Replays> replays_;
  std::unique_ptr<gateway::iam::api::QueryApi> iam_, admin_iam_;
  std::unique_ptr<NodeSwift> swift_;
  std::optional<NodeLinks> links_;
  std::optional<gateway::usage::Books> approvals_;
  std::optional<gateway::favorites::Store> favorites_;
  std::optional<gateway::favorites::Sweeper> favorites_sweeper_;
  std::optional<gateway::disk::DiskHandler> disk_api_;
  std::optional<mc::AdminDialect> mc_admin_;
  std::optional<mc::MetricsRoute> mc_metrics_;
  std::optional<NodeWebDav> webdav_;
  std::optional<gateway::console::LinkAssets> link_assets_;
  std::optional<gateway::http::Router> router_;  // of the S3 port
  std::optional<gateway::console::ContentFront> content_;
  ClusterProbes probes_{storage_, clock_};
  const gateway::http::Health health_{[this] { return serving_ && storage_.ready(); }, [this] { return failure(); },
                                      std::bind_front(&ClusterProbes::passes, &probes_)};
  AdminHandler admin_;
  AdminFront console_admin_;  // unlike that of the admin port it knows sessions, and only the console reaches it
  std::unique_ptr<NodeConsole> console_;
  std::optional<gateway::console::OneAddress> one_address_;
  std::optional<EdgeFront> edge_front_;
  std::optional<gateway::http::Router> admin_router_;
  std::unique_ptr<RedirectHandler> redirect_;
  std::unique_ptr<gateway::http::HttpServer> s3_server_, admin_server_, web_server_, redirect_server_;
  std::uint16_t port_ = 0, admin_port_ = 0, web_port_ = 0, redirect_port_ = 0;
  std::atomic<std::uint16_t> console_port_{0};
};

Front::Front(const Config& config, Storage& storage, IoThreads& threads, Clock& clock, Rng& rng, MetricsRegistry& registry,
             gateway::console::Bundle bundle, OutageAlarm& outage)
    : config_(config), storage_(storage), clock_(clock), rng_(rng), registry_(registry), bundle_(bundle),
      body_memory_(storage.memory(), clock, std::chrono::seconds(config.memory_wait_seconds)), threads_(threads),
      sessions_(storage.secrets().master_key, storage.tenancy().directory(), rng), web_(clock), providers_(web_, clock),
      ldap_(storage, clock, rng),
      backend_{storage.tenancy().directory(), storage.tenancy().accounts(), sessions_, providers_, clock, rng, &ldap_.service(),
               [this](std::string_view origin) { return console_url(config_, console_port_, origin); },
               [this](Context ctx, auto who, auto& request) { return gateway::s3::rehearse(*layer_, ctx, who, request); },
               &mailbox_},
      watcher_(storage.metadata(), clock),
      admin_(registry, config.admin_metrics == "local", health_, storage.administration()),
      console_admin_(storage.admin_api(), sessions_, config.region, clock, storage.audit()) {
  if (storage.audit() != nullptr) refusals_.emplace(*storage.audit(), clock);
  s3_options_.region = config.region;
  s3_options_.version_ids = storage.version_ids();
  s3_options_.object_ownership = storage.settings().object_ownership;
  s3_options_.home_disks = config.disk_homes == "on";
  s3_options_.disk_history_days = static_cast<std::uint32_t>(config.disk_history_days);
  s3_options_.create_again = config.create_again == "yes";
  s3_options_.any_region = storage.settings().any_region;
  s3_options_.drops_leading_slash = storage.settings().drops_leading_slash;
  s3_options_.minio_policies = storage.settings().minio_policies;
  s3_options_.ignores_acls = storage.settings().ignores_acls;
  s3_options_.cors_origins = storage.settings().cors_origins;
  s3_options_.lifecycle_day = config.lifecycle_day_seconds * 1'000'000;
  // The configuration was checked.
  for (const EventTarget& target : *event_targets(config)) {
    s3_options_.event_targets.push_back(target.name_and_kind());
    s3_options_.event_tenants[target.name_and_kind()] = target.tenants;
  }
  s3_options_.customer_keys_in_clear = config.takes_customer_keys_over_http();
  s3_options_.signature_v2 = config.signature_v2 == "yes";
  for (const std::string& domain : config.domains) s3_options_.domains.push_back(to_lower(domain));
  s3_options_.website_domains = gateway::s3::parse_website_domains(config.website_domains);
  // An upload that is hashed elsewhere keeps two cores busy.
  const std::size_t hashing = std::min<std::size_t>(usable_processors() / 2, threads.all().size());
  hash_threads_.emplace(hashing != 0 ? Executor(hashing_.emplace(hashing).get_executor()) : Executor(), hashing);
  for (const auto& thread : threads.all()) {
    lanes_.push_back(std::make_unique<gateway::s3::Md5Lanes>(thread->executor(), *hash_threads_));
    asio::post(thread->context(), [lanes = lanes_.back().get()] { t_md5_lanes = lanes; });
  }
  gateway::s3::Md5Lanes::share(lanes_);
  reports_ = std::make_unique<NodeReports>(
      NodeReports::ReportsNeeds{config, storage.self(), storage.metadata(), storage.data(), clock, rng, s3_options_.version_ids},
      [this](Context ctx, gateway::objects::Delivery delivery) { return deliver(*layer_, ctx, std::move(delivery)); });
  reports_->add_to(registry);
  gateway::objects::Companions companions{storage.audit(), &storage.tenancy().meter(), &storage.tenancy().limiter()};
  companions.second_factor = [this](Context ctx, gateway::iam::IdentityPtr who, std::string serial, std::string code) {
    return gateway::iam::api::take_second_factor(backend_, ctx, std::move(who), std::move(serial), std::move(code));
  };
  companions.locks = &locks_;
  companions.watcher = &watcher_;
  companions.trace = &trace_api_.emplace(storage.metadata(), storage.self(), storage.ask_other_node(), clock).trace();
  storage.add_admin_part(*trace_api_);
  storage.add_admin_part(people_api_);
  storage.add_admin_part(edges_api_);
  companions.level = [this] { return storage_.level(); };
  companions.access_log = &reports_->access_log();
  if (config.usage_durable == "yes") companions.settle_usage = [this] { return storage_.tenancy().bookkeeper().settle(); };
  companions.md5_lanes = [] { return t_md5_lanes; };
  layer_ = std::make_unique<gateway::objects::Layer>(s3_options_, storage.metadata(), storage.data(), sessions_, clock, rng,
                                                     std::move(companions));
  s3_options_.replication = &replication_.emplace(config, storage, *layer_, clock, rng, registry).for_s3();
  notices_.emplace(NodeNotices::Needs{config, storage, outage, mailbox_, backend_, *layer_, replication_->remotes().places()});
  tiering_.emplace(storage, replication_->remotes());
  import_.emplace(NodeImport::ImportNeeds{storage, replication_->remotes(), s3_options_, *layer_, clock, rng});
  backup_.emplace(config, storage, replication_->remotes(), clock, rng, registry);
  restore_.emplace(NodeRestore::Needs{config, storage, backup_->backups(), replication_->remotes(), clock, rng,
                                      backup_->blocking(), threads.executors()});
  links_.emplace(NodeLinks::Needs{config, storage, *layer_, clock, rng, bundle, names_bucket(), mailbox_}, registry);
  storage.administer_disks(*layer_, links_->links(), backend_);
  mover_.emplace(*layer_, storage.metadata(), storage.data());
  favorites_.emplace(storage.metadata(), storage.data(), clock, rng);
  favorites_sweeper_.emplace(*favorites_, storage.metadata(), storage.tenancy().directory(), clock);
  storage.add_admin_part(buckets_api_.emplace(
      BucketsApi::Needs{storage.metadata(), storage.tenancy().accounts(), *layer_, storage.blocks().core().deps.placement}));
  storage.add_admin_part(doctor_api_.emplace(DoctorApi::Needs{storage.cluster_control(), storage.ask_other_node(),
                                                              backup_->backups(), clock,
                                                              node_setup_reporter(config, storage.secrets(),
                                                                                  links_->previews(), storage.growing_caches()),
                                                              storage.metadata(), storage.tenancy().directory()}));
  s3_ = std::make_unique<gateway::s3::S3Handler>(s3_options_, *layer_, s3_metrics_, health_);
  gateway::s3::AuthConfig auth;
  auth.region = s3_options_.region;
  auth.any_region = s3_options_.any_region;
  auth.max_skew = s3_options_.max_skew;
  replays_.emplace(2 * auth.max_skew);
  admin_iam_ = std::make_unique<gateway::iam::api::QueryApi>(auth, backend_, *replays_, admin_, storage.audit(),
                                                             gateway::iam::api::QueryApi::Port::admin);
  iam_ = std::make_unique<gateway::iam::api::QueryApi>(std::move(auth), backend_, *replays_, *s3_, storage.audit());
  s3_metrics_.register_in(registry);
  http_metrics_.register_with(registry, "port=\"s3\"");
  admin_metrics_.register_with(registry, "port=\"admin\"");
  if (!config.web_listen.empty()) web_metrics_.register_with(registry, "port=\"web\"");
  if (!config.tls_redirect_listen.empty()) redirect_metrics_.register_with(registry, "port=\"redirect\"");
}

const char* Front::failure() const {
  const char* const reason = storage_.failure();
  return reason != nullptr ? reason : shortage_failure(config_);
}

gateway::http::ServerOptions Front::options_of(HttpPort port, const net::ListenAddress& address,
                                               const std::shared_ptr<net::TlsContext>& tls) {
  gateway::http::ServerOptions options = http_options(config_, port, address, tls);
  options.reserve_memory = std::bind_front(&BodyMemory::reserve, &body_memory_);
  if (!refusals_) return options;
  options.on_refusal = [this, port](std::string_view peer, const gateway::http::Refusal& refusal) {
    gateway::audit::Event event;
    event.type = port_name(port);
    event.source = peer;
    event.error = refusal.code;
    event.detail = refusal.message;
    event.status = refusal.status;
    refusals_->note(event);
  };
  return options;
}

Result<void> Front::start(const Certificates& certificates) {
  block_on(threads_.executors().front(), create_default_buckets(config_, storage_.tenancy().directory(), s3_options_, *layer_));
  auto started = block_on(threads_.executors().front(),
                          check_leading_slash(s3_options_.drops_leading_slash, storage_.metadata(), layer_->clock()));
  if (started) storage_.share_settings();
  if (started) started = start_ports(certificates);
  if (!started) {
    stop(Duration::zero());
    return started;
  }
  if (refusals_) refusals_->start(threads_.executors().front());
  replication_->start();
  tiering_->start();
  import_->start();
  backup_->start();
  restore_->start();
  notices_->start(threads_.executors().front());
  ldap_.start(threads_.executors().front());
  if (console_->openid_checks()) console_->openid_checks()->start(threads_.executors().front());
  serving_ = true;
  return {};
}

Result<void> Front::start_ports(const Certificates& certificates) {
  using gateway::http::HttpServer;
  const std::shared_ptr<net::TlsContext>& tls = certificates.tls();
  TRY(const net::ListenAddress s3_address, listen_address(config_.listen));
  TRY(const net::ListenAddress admin_address, listen_address(config_.admin_listen));
  if (describe_node(config_).gateway()) TRY_OK(add_apis());
  TRY_OK(open_console());
  if (router_) TRY_OK(start_s3(options_of(HttpPort::s3, s3_address, tls)));
  admin_router_.emplace(*admin_iam_).add(console_->for_admin_port());
  admin_server_ = std::make_unique<HttpServer>(threads_.executors(), clock_, rng_, *admin_router_,
                                               options_of(HttpPort::admin, admin_address, tls), admin_metrics_);
  TRY(admin_port_, admin_server_->start());
  if (!config_.web_listen.empty()) {
    TRY(const net::ListenAddress web_address, listen_address(config_.web_listen));
    web_server_ = std::make_unique<HttpServer>(threads_.executors(), clock_, rng_, console_->for_web_port(),
                                               options_of(HttpPort::web, web_address, tls), web_metrics_);
    TRY(web_port_, web_server_->start());
  }
  console_port_ = web_port_ != 0 ? web_port_ : admin_port_;
  return start_redirect(certificates);
}

Result<void> Front::open_console() {
  gateway::console::Console::Options options;
  options.bundle = bundle_;
  options.s3_location.port = [this] { return port_; };
  options.s3_location.names_bucket = names_bucket();
  options.s3 = router_ ? s3_.get() : nullptr;
  options.disk = disk_api_ ? &*disk_api_ : nullptr;
  options.content = content_ ? &*content_ : nullptr;
  options.iam = iam_.get();
  options.admin = &console_admin_;
  options.audit = storage_.audit();
  options.health = [this](Context ctx) { return notices_->health(ctx); };
  options.rights_level_reached = [this] { return storage_.level() >= metadata::kLevelRights; };
  // Nodes of the previous release would take the command for that of a flat bucket.
  const auto create = home_disk_hook(*layer_);
  options.on_sign_in = [this, create](gateway::http::Exchange& exchange, gateway::iam::IdentityPtr user) -> task<void> {
    if (storage_.level() >= metadata::kLevelDisks) co_await create(exchange, std::move(user));
  };
  TRY(console_, NodeConsole::open({config_, backend_, web_, std::move(options), *admin_iam_, storage_}));
  return {};
}

std::function<bool(std::string_view host)> Front::names_bucket() const {
  return [this](std::string_view host) {
    return gateway::s3::bucket_of_host(host, s3_options_.domains) ||
           gateway::s3::website_bucket(host, s3_options_.website_domains);
  };
}

void Front::add_disks() {
  router_->add(link_assets_.emplace(bundle_, names_bucket()));
  links_->add_routes(*router_);
  if (config_.disk_api == "on") {
    gateway::disk::DiskHandler::Options options;
    options.auth.region = s3_options_.region;
    options.auth.max_skew = s3_options_.max_skew;
    options.names_bucket = names_bucket();
    options.level_reached = [this] { return storage_.level() >= metadata::kLevelDisks; };
    options.quota_of = disk_quotas(storage_.tenancy().limiter());
    approvals_.emplace(storage_.metadata(), storage_.data(), "$approvals");
    router_->add(disk_api_.emplace(*layer_, backend_, links_->links(), *approvals_, *favorites_, *mover_, std::move(options)));
    disk_api_->register_in(registry_);
  }
  if (config_.disk_webdav == "on") {
    webdav_.emplace(NodeWebDav::Needs{storage_, *layer_, locks_, *mover_, names_bucket()}, registry_).add_routes(*router_);
  }
}

Result<void> Front::add_swift() {
  const auto ready = [this] { return serving_ && storage_.ready(); };
  TRY(swift_, NodeSwift::open({config_, storage_, *layer_, clock_, names_bucket(), ready}, registry_));
  swift_->add_routes(*router_);
  return {};
}

Result<void> Front::add_apis() {
  router_.emplace(*iam_);
  router_->add(mc_admin_.emplace(mc::Services{backend_, storage_.tenancy().passwords(), storage_.admin_api(), storage_.audit(),
                                              config_.region, storage_.self(), clock_.now(),
                                              [this] { return storage_.level() >= metadata::kLevelMinio; }, names_bucket(),
                                              s3_options_.event_targets}));
  router_->add(mc_metrics_.emplace(registry_, sessions_, clock_, config_.s3_metrics == "public", names_bucket()));
  add_disks();
  if (config_.swift_api == "on") TRY_OK(add_swift());
  content_.emplace(*router_, sessions_, config_.region, clock_);
  return {};
}

Result<void> Front::start_s3(gateway::http::ServerOptions options) {
  one_address_.emplace(console_->for_s3_port(), *content_,
                       gateway::console::OneAddress::Options{config_.web_url, bundle_, names_bucket()});
  auto& front = edge_front_.emplace(*one_address_, edges_);
  s3_server_ = std::make_unique<gateway::http::HttpServer>(threads_.executors(), clock_, rng_, front, options, http_metrics_);
  TRY(port_, s3_server_->start());
  reports_->start();
  edges_.start(threads_.executors().front());
  watcher_.start(threads_.executors().front());
  links_->start(threads_.executors().front());
  mover_->start(threads_.executors().front());
  favorites_sweeper_->start(threads_.executors().front());
  return {};
}

Result<void> Front::start_redirect(const Certificates& certificates) {
  if (config_.tls_redirect_listen.empty()) return {};
  TRY(const net::ListenAddress address, listen_address(config_.tls_redirect_listen));
  redirect_ = std::make_unique<RedirectHandler>(certificates.challenges(), port_, refusals_ ? &*refusals_ : nullptr);
  redirect_server_ = std::make_unique<gateway::http::HttpServer>(
      threads_.executors(), clock_, rng_, *redirect_, options_of(HttpPort::redirect, address, nullptr), redirect_metrics_);
  TRY(redirect_port_, redirect_server_->start());
  return {};
}

void Front::stop(Duration grace) {
  serving_ = false;
  const Executor executor = threads_.executors().front();
  block_on(executor, watcher_.stop());
  block_on(executor, mover_->stop());
  links_->previews().stop();
  block_on(executor, ldap_.stop());
  if (console_ && console_->openid_checks()) block_on(executor, console_->openid_checks()->stop());
  if (port_ != 0) block_on(executor, s3_server_->stop(grace));
  if (web_port_ != 0) block_on(executor, web_server_->stop(grace));
  block_on(executor, links_->stop());
  block_on(executor, edges_.stop());
  block_on(executor, favorites_sweeper_->stop());
  if (admin_port_ != 0) block_on(executor, admin_server_->stop(Duration::zero()));
  if (redirect_port_ != 0) block_on(executor, redirect_server_->stop(Duration::zero()));
  block_on(executor, notices_->stop());
  block_on(executor, body_memory_.close());
  if (refusals_) block_on(executor, refusals_->stop());
  tiering_->stop();
  restore_->stop();
  backup_->stop();
  import_->stop();
  replication_->stop();
  reports_->stop();
}

int refuse(const Error& error) {
  LOG(error, "serve", with_permission_advice(error));
  if (error.is(kRemoved)) return kExitRemoved;
  return error.code == Errc::invalid || error.code == Errc::corrupt ? kExitConfig : kExitUnavailable;
}

void announce(const Config& config, const Storage& storage, const Front& front) {
  const char* scheme = config.speaks_tls() ? "https" : "http";
  const std::size_t missing = storage.drives_total() - storage.drives_up();
  if (missing != 0) {
    LOG(warn, "serve", "serving degraded: drives are missing", field("missing", missing), field("drives", storage.drives_total()),
        field("may_be_lost", storage.profile().parity));
  }
  if (storage.secrets().credentials_on_drives) {
    LOG(info, "serve", "the root credentials are stored on the drives", field("file", kCredentialsFile),
        field("access_key", storage.secrets().access_key));
  }
  if (storage.secrets().place->where() == MasterKeyPlace::Where::drives) {
    LOG(info, "serve", "the master key is stored on the drives it protects; set GABION_MASTER_KEY_FILE to store it elsewhere");
  }
  if (const std::size_t connections = descriptor_budget(config).s3.connections; connections < config.connections) {
    LOG(info, "serve", "the open file limit allows fewer connections than limits.connections; raise it (ulimit -n, LimitNOFILE)",
        field("open_file_limit", open_file_limit()), field("connections", connections));
  }
  LOG(info, "serve", "serving", field("endpoint", fmt::format("{}://{}", scheme, config.listen)), field("port", front.port()),
      field("admin_port", front.admin_port()), field("web_port", front.web_port()),
      field("class", erasure::to_string(storage.profile())), field("drives", storage.drives_total()),
      field("version", GABION_VERSION), field("aes_gcm", engine_name(best_aead_engine())));
}

}  // namespace

std::string with_permission_advice(const Error& error) {
  if (error.cause().error_number != EACCES) return error.message;
  return fmt::format(
      "{0}. The server runs as user {1} and group {2}. Give it the path (chown -R {1}:{2}), or run it as the path's owner "
      "(`user:` in a Compose file)",
      error.message, ::geteuid(), ::getegid());
}

int run_node(const Config& config, std::function<Result<Loaded>()> reload, gateway::console::Bundle bundle) {
  end_at_once_when_told();
  apply_log_settings(config);
  for (const UnknownVariable& unknown : unknown_variables(environ)) LOG(warn, "serve", unknown.warning());
  for (const std::string& warning : config.warnings) LOG(warn, "serve", warning);
  warn_if_processor_lacks_aes();
  if (auto raised = raise_limits(config.drives.size()); !raised) return refuse(raised.error());
  RealClock machine;
  SteeredClock clock(machine);
  SystemRng rng;
  MetricsRegistry registry;
  register_process_metrics(registry);

  Certificates certificates(config, clock, rng);
  if (auto opened = certificates.open(registry); !opened) return refuse(opened.error());
  IoThreads threads("io", pool_sizes(config).requests);
  const GetEnv getenv = [](const char* name) { return std::getenv(name); };
  const EarlyPorts::Options early{config, certificates.tls(), threads.executors(), clock, rng, registry};
  Seal seal(early);
  auto key_place = guarded_place(config, plain_place(getenv, config.drives), seal, threads.executors().front(), clock, registry);
  if (!key_place) return refuse(key_place.error());
  notify_status("opening the drives and waiting for a metadata quorum");
  std::optional<QuorumWait> wait(std::in_place, early);
  OutageAlarm outage(config, clock, rng);
  const auto waiting = [&](Storage& starting, const std::string& reason) {
    wait->explain({starting.secrets().access_key, starting.secrets().secret_key}, reason);
    outage.report_waiting(threads.executors().front(), starting, reason);
  };
  auto storage = Storage::open(config, getenv, *std::move(key_place), threads.executors(), clock, rng, registry, waiting);
  wait.reset();
  if (!storage) return refuse(storage.error());
  Front front(config, **storage, threads, clock, rng, registry, bundle, outage);
  (*storage)->start();
  if (auto started = front.start(certificates); !started) {
    (*storage)->stop();
    return refuse(started.error());
  }
  certificates.start();
  const CredentialsNote note(config, front.admin_port());
  announce(config, **storage, front);
  notify_ready("serving");

  wait_for_stop([&] {
    if (auto loaded = reload(); loaded) log::set_level(loaded->config.log_level);
    else LOG(error, "serve", "the configuration was not reloaded", field("error", loaded.error().message));
    certificates.reload();
  });
  front.report_not_ready();
  notify_stopping();
  block_on(threads.executors().front(), clock.sleep(std::chrono::seconds(config.shutdown_delay_seconds)));
  (*storage)->begin_stop();
  certificates.stop();
  front.stop(std::chrono::seconds(config.shutdown_seconds));
  (*storage)->stop();
  LOG(info, "serve", "stopped");
  return 0;
}

}  // namespace gabion::serve
