#include "server/front/node_objects.h"

#include "common/text.h"
#include "gateway/iam_api/second_factor.h"
#include "gateway/s3/web/website_pages.h"
#include "server/config/event_targets.h"

namespace gabion::serve {
namespace {

thread_local gateway::s3::Md5Lanes* t_md5_lanes = nullptr;

gateway::s3::Options s3_options_of(const Storage& storage) {
  const Config& config = storage.config();
  gateway::s3::Options out;
  out.region = config.region;
  out.version_ids = storage.version_ids();
  out.object_ownership = storage.settings().object_ownership;
  out.home_disks = config.disk_homes == "on";
  out.disk_history_days = static_cast<std::uint32_t>(config.disk_history_days);
  out.create_again = config.create_again == "yes";
  out.any_region = storage.settings().any_region;
  out.drops_leading_slash = storage.settings().drops_leading_slash;
  out.minio_policies = storage.settings().minio_policies;
  out.ignores_acls = storage.settings().ignores_acls;
  out.cors_origins = storage.settings().cors_origins;
  out.lifecycle_day = config.lifecycle_day_seconds * 1'000'000;
  // The configuration was checked.
  for (const EventTarget& target : *event_targets(config)) {
    out.event_targets.push_back(target.name_and_kind());
    out.event_tenants[target.name_and_kind()] = target.tenants;
  }
  out.customer_keys_in_clear = config.takes_customer_keys_over_http();
  out.signature_v2 = config.signature_v2 == "yes";
  for (const std::string& domain : config.domains) out.domains.push_back(to_lower(domain));
  out.website_domains = gateway::s3::parse_website_domains(config.website_domains);
  return out;
}

}  // namespace

NodeObjects::NodeObjects(Storage& storage, IoThreads& threads, gateway::iam::api::Sessions& sessions,
                         const gateway::iam::api::Backend& people)
    : options_(s3_options_of(storage)),
      reports_({storage.config(), storage.cluster(), storage.self(), storage.metadata(), storage.data(), storage.clock(),
                storage.rng(), options_.version_ids},
               [this](Context ctx, gateway::objects::Delivery delivery) { return deliver(*layer_, ctx, std::move(delivery)); }),
      watcher_(storage.metadata(), storage.clock()),
      trace_api_(storage.metadata(), storage.self(), storage.ask_other_node(), storage.clock()),
      lock_pages_(open_lock_pages(storage)),
      locks_(*lock_pages_, storage.clock(), storage.rng()) {
  start_hashing(threads);
  reports_.add_to(storage.registry());
  storage.add_admin_part(trace_api_);
  gateway::objects::Companions companions{storage.audit(), &storage.tenancy().meter(), &storage.tenancy().limiter()};
  companions.second_factor = [&people](Context ctx, gateway::iam::IdentityPtr who, std::string serial, std::string code) {
    return gateway::iam::api::take_second_factor(people, ctx, std::move(who), std::move(serial), std::move(code));
  };
  companions.locks = &locks_;
  companions.watcher = &watcher_;
  companions.trace = &trace_api_.trace();
  companions.access_log = &reports_.access_log();
  if (storage.config().usage_durable == "yes") {
    companions.settle_usage = [&storage] { return storage.tenancy().bookkeeper().settle(); };
  }
  companions.md5_lanes = [] { return t_md5_lanes; };
  layer_.emplace(options_, storage.metadata(), storage.data(), sessions, storage.clock(), storage.rng(), std::move(companions));
  mover_.emplace(*layer_, storage.metadata(), storage.data());
}

void NodeObjects::start_hashing(IoThreads& threads) {
  // An upload that is hashed elsewhere keeps two cores busy.
  const std::size_t hashing = std::min<std::size_t>(usable_processors() / 2, threads.all().size());
  hash_threads_.emplace(hashing != 0 ? Executor(hashing_.emplace(hashing).get_executor()) : Executor(), hashing);
  for (const auto& thread : threads.all()) {
    lanes_.push_back(std::make_unique<gateway::s3::Md5Lanes>(thread->executor(), *hash_threads_));
    asio::post(thread->context(), [lanes = lanes_.back().get()] { t_md5_lanes = lanes; });
  }
  gateway::s3::Md5Lanes::share(lanes_);
}

void NodeObjects::add_to(Services& services, const Executor& executor) {
  reports_.add_to(services);
  services.add(Phase::waits, executor, *mover_);
  services.add("change watcher", Phase::waits, executor, watcher_);
}

std::function<bool(std::string_view host)> NodeObjects::names_bucket() const {
  return [this](std::string_view host) {
    return gateway::s3::bucket_of_host(host, options_.domains) || gateway::s3::website_bucket(host, options_.website_domains);
  };
}

}  // namespace gabion::serve
