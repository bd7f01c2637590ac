#include "server/front.h"

#include "gateway/s3/rehearsal.h"
#include "maintenance/remotes/places.h"
#include "server/admin/accounts/people_api.h"
#include "server/admin/buckets/buckets_api.h"
#include "server/admin/disks/disk_call.h"
#include "server/admin/health/doctor_api.h"
#include "server/edges/edges_api.h"
#include "server/front/console_url.h"
#include "server/front/default_buckets.h"
#include "server/front/edge_front.h"
#include "server/front/leading_slash.h"
#include "server/front/node_setup.h"
#include "server/front/s3_url.h"
#include "server/jobs/ldap_sync.h"
#include "server/local/liveness.h"
#include "server/tls/redirect.h"

namespace gabion::serve {

Front::Front(Storage& storage, Services& services, IoThreads& threads, gateway::console::Bundle bundle, OutageAlarm& outage)
    : storage_(storage),
      services_(services),
      threads_(threads),
      bundle_(bundle),
      body_memory_(storage.memory(), storage.clock(), std::chrono::seconds(config_.memory_wait_seconds)),
      responses_({storage.memory().capacity(), [&storage] { return storage.memory().used(); },
                  [&storage](std::size_t bytes) { storage.memory().count_responses(bytes); }},
                 storage.clock(), std::chrono::seconds(config_.memory_wait_seconds)),
      refusals_(storage.audit() == nullptr ? nullptr
                                           : std::make_unique<gateway::audit::Refusals>(*storage.audit(), storage.clock())),
      sessions_(storage.secrets().master_key, storage.tenancy().directory(), storage.rng()),
      web_(storage.clock()),
      providers_(web_, storage.clock()),
      ldap_(storage.tenancy().accounts(), storage.tenancy().directory().secrets(), storage.clock(), storage.rng()),
      mailbox_(storage.tenancy().directory(), storage.clock(), config_.web_url),
      people_{
          storage.tenancy().directory(),
          storage.tenancy().accounts(),
          sessions_,
          providers_,
          storage.clock(),
          storage.rng(),
          &ldap_,
          [this](std::string_view origin) { return console_url(config_, web_port() != 0 ? web_port() : admin_port(), origin); },
          [this](Context ctx, auto who, auto& request) { return gateway::s3::rehearse(objects_.layer(), ctx, who, request); },
          &mailbox_},
      edges_(storage.metadata(), storage.blocks().core().deps.keys, storage.clock()),
      objects_(storage, threads, sessions_, people_),
      admin_(storage.registry(), config_.admin_metrics == "local", health_, storage.administration(), &tenant_metrics_),
      console_admin_(storage.admin_api(), sessions_, config_.region, storage.clock(), storage.audit()) {
  storage.add_admin_part(services.make<PeopleApi>(people_, storage.metadata(), config_));
  storage.add_admin_part(
      services.make<EdgesApi>(EdgesApi::Needs{edges_, storage.metadata(), storage.tenancy().directory(),
                                              storage.blocks().core().deps.keys, storage.rng(), config_.web_url}));
  links_.emplace(NodeLinks::Needs{storage, objects_.layer(), bundle, objects_.names_bucket(), mailbox_});
  add_jobs(outage);
  add_admin_parts();
  s3_.emplace(objects_.options(), objects_.layer(), s3_metrics_, health_);
  s3_metrics_.register_in(storage.registry());
  responses_.register_in(storage.registry());
  gateway::s3::AuthConfig auth;
  auth.region = objects_.options().region;
  auth.any_region = objects_.options().any_region;
  auth.max_skew = objects_.options().max_skew;
  replays_.emplace(2 * auth.max_skew);
  admin_iam_.emplace(auth, people_, *replays_, admin_, storage.audit(), gateway::iam::api::QueryApi::Port::admin);
  iam_.emplace(std::move(auth), people_, *replays_, *s3_, storage.audit());
}

void Front::add_jobs(OutageAlarm& outage) {
  const Executor tiering = services_.make<IoThread>("tiering").executor();
  remotes::Remotes& remotes = add_replication(storage_, services_, objects_.layer(), objects_.options());
  notices_ = &services_.make<NodeNotices>(
      NodeNotices::Needs{config_, storage_, outage, mailbox_, people_, objects_.layer(), remotes.places()});
  add_import(storage_, services_, remotes, objects_.layer(), objects_.options());
  const Executor blocking = services_.make<asio::thread_pool>(kBackupThreads).get_executor();
  backups_ = &add_backup(storage_, services_, remotes, blocking);
  add_restore(storage_, services_, remotes, *backups_, blocking, threads_.executors());
  add_tiering(storage_, services_, remotes, tiering);
}

void Front::add_admin_parts() {
  storage_.administer_disks(objects_.layer(), links_->links(), people_);
  const auto s3_url = [this] { return s3_port_url(config_, port()); };
  storage_.add_admin_part(services_.make<BucketsApi>(BucketsApi::Needs{
      storage_.metadata(), storage_.tenancy().accounts(), objects_.layer(), storage_.blocks().core().deps.placement, s3_url}));
  const auto setup = node_setup_reporter(config_, storage_.secrets(), links_->previews(), storage_.growing_caches());
  storage_.add_admin_part(services_.make<DoctorApi>(
      DoctorApi::Needs{storage_.cluster_control(), storage_.ask_other_node(), *backups_, storage_.clock(), setup,
                       storage_.metadata(), storage_.tenancy().directory(), config_.lifecycle_day_seconds}));
}

const char* Front::failure() const {
  const char* const reason = storage_.failure();
  return reason != nullptr ? reason : shortage_failure(config_);
}

ServedPort::Needs Front::port_needs() {
  return {config_,        threads_.executors(), storage_.clock(),
          storage_.rng(), storage_.registry(),  std::bind_front(&BodyMemory::reserve, &body_memory_),
          &responses_,    refusals_.get()};
}

Result<void> Front::open(const Certificates& certificates) {
  if (describe_node(config_).gateway()) {
    const auto ready = [this] { return serving_ && storage_.ready(); };
    TRY(client_apis_,
        add_client_apis({storage_, objects_, *links_, *backups_, people_, sessions_, *iam_, bundle_, ready, threads_.executor()},
                        services_));
  }
  TRY_OK(open_console());
  const auto prepare_buckets = [this] {
    block_on(threads_.executor(),
             create_default_buckets(config_, storage_.tenancy().directory(), objects_.options(), objects_.layer()));
    return block_on(threads_.executor(),
                    check_leading_slash(objects_.options().drops_leading_slash, storage_.metadata(), storage_.clock()));
  };
  services_.add({.name = "buckets", .start = prepare_buckets});
  storage_.share_settings();
  add_ports(certificates);
  const Executor executor = threads_.executor();
  if (refusals_) services_.add("refusals", Phase::front, executor, *refusals_);
  notices_->add_to(services_, executor);
  services_.add(Phase::waits, executor, services_.make<LdapSync>(storage_, ldap_));
  if (console_->openid_checks() != nullptr) services_.add(Phase::waits, executor, *console_->openid_checks());
  return {};
}

Result<void> Front::open_console() {
  gateway::console::Console::Options options;
  options.bundle = bundle_;
  options.s3_location.port = [this] { return port(); };
  options.s3_location.names_bucket = objects_.names_bucket();
  options.s3 = client_apis_.content != nullptr ? &*s3_ : nullptr;
  options.disk = client_apis_.disk;
  options.content = client_apis_.content;
  options.iam = &*iam_;
  options.admin = &console_admin_;
  options.audit = storage_.audit();
  options.health = [this](Context ctx) { return notices_->health(ctx); };
  options.on_sign_in = home_disk_hook(objects_.layer());
  TRY(console_, NodeConsole::open({config_, people_, web_, std::move(options), *admin_iam_, storage_}));
  return {};
}

void Front::add_ports(const Certificates& certificates) {
  const Duration grace = std::chrono::seconds(config_.shutdown_seconds);
  const auto add = [&](ServedPort& port, Phase phase, std::function<Result<void>()> start) {
    const auto stop = [&port, patience = phase == Phase::clients ? grace : Duration::zero()] { return port.stop(patience); };
    services_.add({port.name(), phase, threads_.executor(), std::move(start), stop});
  };
  const std::shared_ptr<net::TlsContext>& tls = certificates.tls();
  services_.add({"body memory", Phase::front, threads_.executor(), {}, [this] { return body_memory_.close(); }});
  services_.add({"response memory", Phase::front, threads_.executor(), {}, [this] { return responses_.close(); }});
  services_.at_stop(Phase::waits, [this] { links_->previews().stop(); });
  if (client_apis_.content != nullptr) {
    auto& one_address = services_.make<gateway::console::OneAddress>(
        console_->for_s3_port(), *client_apis_.content,
        gateway::console::OneAddress::Options{config_.web_url, bundle_, objects_.names_bucket()});
    auto& first = services_.make<EdgeFront>(one_address, edges_);
    add(s3_port_, Phase::clients, [this, &first, tls] { return s3_port_.start(first, tls); });
    objects_.add_to(services_, threads_.executor());
    services_.add(Phase::front, threads_.executor(), edges_);
    links_->add_to(services_, threads_.executor());
  }
  auto& admin_router = services_.make<gateway::http::Router>(*admin_iam_);
  admin_router.add(console_->for_admin_port());
  add(admin_port_, Phase::operators, [this, &admin_router, tls] { return admin_port_.start(admin_router, tls); });
  if (!config_.web_listen.empty())
    add(web_port_, Phase::clients, [this, tls] { return web_port_.start(console_->for_web_port(), tls); });
  if (config_.tls_redirect_listen.empty()) return;
  add(redirect_port_, Phase::operators, [this, &certificates] {
    return redirect_port_.start(services_.make<RedirectHandler>(certificates.challenges(), port(), refusals_.get()), nullptr);
  });
}

}  // namespace gabion::serve
