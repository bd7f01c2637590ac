#include "gateway/iam/directory.h"

#include <algorithm>

#include "common/check.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/iam/names.h"
#include "gateway/iam/record_names.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::size_t kPage = 1000;
constexpr Duration kReadingMax = std::chrono::seconds(2);
constexpr Duration kShortOutage = std::chrono::seconds(5);  // such as an election
// Group 0 is not written to for every request: what other gateways tell of a key's last use may be as old as this.
constexpr WallMicros kUseGrain = 15 * 60'000'000ull;
constexpr Duration kUsesInterval = std::chrono::minutes(1);

TenantData default_tenant() {
  TenantData data;
  data.tenant.set_id(std::string(kDefaultTenant));
  data.tenant.set_name(std::string(kDefaultTenant));
  return data;
}

}  // namespace

Directory::Directory(Options options)
    : options_(std::move(options)),
      box_(options_.master),
      root_(std::make_shared<const Credential>(Credential{options_.root_key, options_.root_secret,
                                                          root_of(std::string(kDefaultTenant)), std::make_shared<LastUse>()})),
      snapshot_(std::make_shared<const Snapshot>()),
      heard_((options_.clock->now() - options_.patience - kShortOutage).time_since_epoch().count()) {
  GABION_CHECK(options_.metadata != nullptr && options_.executor, "an option is missing");
  data_.emplace(kDefaultTenant, default_tenant());
  changed_.emplace(kDefaultTenant);
  publish();
}

void Directory::start() { spawn(options_.executor, gate_, "follow the accounts", follow()); }

task<void> Directory::stop() {
  stopping_.set();
  co_await gate_.close();
  co_await run_on(options_.executor, write_uses(soon(), 0));
}

Context Directory::soon() const {
  Context ctx;
  ctx.deadline = options_.clock->now() + kReadingMax;
  return ctx;
}

task<void> Directory::follow() {
  TimePoint uses_written = options_.clock->now();
  for (std::string said; !stopping_; co_await stopping_.sleep(*options_.clock, options_.interval)) {
    if (reading_) continue;
    const auto followed = co_await read_alone(lagging(soon()));
    if (followed && options_.clock->now() - uses_written >= kUsesInterval) {
      co_await write_uses(soon(), kUseGrain);
      uses_written = options_.clock->now();
    }
    const std::string problem = followed ? "" : followed.error().message;
    if (std::exchange(said, problem) == problem || problem.empty()) continue;
    LOG(warn, "iam", "cannot refresh the accounts", field("error", problem));
  }
}

// --- What requests ask ---

std::optional<Credential> Directory::find(std::string_view access_key, std::string_view session_token) const {
  return unless_suspended(find_even_if_suspended(access_key, session_token));
}

std::optional<Credential> Directory::find_even_if_suspended(std::string_view access_key, std::string_view session_token) const {
  if (!session_token.empty()) return std::nullopt;
  if (const auto root = root_.load(); access_key == root->access_key) return *root;
  const auto now = snapshot_.load();
  const auto it = now->keys.find(access_key);
  if (it == now->keys.end()) return std::nullopt;
  return Credential{it->first, it->second.secret, it->second.identity, it->second.last_use};
}

bool Directory::current() const {
  const TimePoint heard{Duration(heard_.load(std::memory_order_acquire))};
  return options_.clock->now() - heard < options_.patience;
}

TenantPtr Directory::tenant(std::string_view name) const {
  const auto now = snapshot_.load();
  const auto it = now->tenants.find(name);
  return it == now->tenants.end() ? nullptr : it->second;
}

std::string Directory::tenant_named(std::string_view account) const {
  const auto now = snapshot_.load();
  const auto it = now->tenants_by_number.find(account);
  return it == now->tenants_by_number.end() ? std::string(account) : it->second;
}

bool Directory::deduplicates(std::string_view tenant_name, std::string_view bucket) const {
  const TenantPtr known = tenant(tenant_name);
  if (!known) return false;
  const BucketLimits* const own = known->data().buckets.find(bucket);
  if (own != nullptr && own->limits().has_deduplicate()) return own->limits().deduplicate();
  return known->data().tenant.limits().deduplicate();
}

bool Directory::compresses(std::string_view tenant_name, std::string_view bucket) const {
  const TenantPtr known = tenant(tenant_name);
  if (!known) return false;
  const BucketLimits* const own = known->data().buckets.find(bucket);
  return (own != nullptr && own->limits().has_compress() ? own->limits() : known->data().tenant.limits()).compress();
}

TenantTraits Directory::traits(std::string_view tenant_name) const {
  TenantTraits out(tenant_name);
  const auto now = snapshot_.load();
  if (const auto it = now->tenants.find(tenant_name); it != now->tenants.end()) {
    const Tenant& tenant = it->second->data().tenant;
    if (!tenant.names_of().empty()) out.names = tenant.names_of();
    out.public_access = tenant.public_access();
    out.suspended = is_suspended(tenant);
    out.read_only = tenant.read_only();
    if (!tenant.limits().classes().empty()) out.class_quotas = {it->second, &tenant.limits()};
  }
  out.shares_names = now->shared_names.contains(out.names);
  return out;
}

std::string Directory::tenant_of_email(std::string_view email) const {
  const auto now = snapshot_.load();
  const auto it = now->tenants_by_email.find(to_lower(email));
  return it == now->tenants_by_email.end() ? std::string() : it->second;
}

std::string Directory::default_class(std::string_view tenant_name) const {
  const TenantPtr known = tenant(tenant_name);
  return known ? known->data().tenant.storage_class() : std::string();
}

std::vector<TenantPtr> Directory::tenants() const {
  const auto now = snapshot_.load();
  std::vector<TenantPtr> all;
  for (const auto& [name, tenant] : now->tenants) all.push_back(tenant);
  return all;
}

bool Directory::was_deleted(std::string_view tenant_name) const { return snapshot_.load()->gone.contains(tenant_name); }

std::uint64_t Directory::tenants_revision() const { return snapshot_.load()->tenants_revision; }

// --- Following ---

// Requests that arrive early in an outage wait for its end. Later ones fail after one attempt.
task<Result<void>> Directory::catch_up(Context ctx) {
  Clock& clock = *options_.clock;
  const TimePoint heard{Duration(heard_.load(std::memory_order_acquire))};
  const bool may_retry = !current() && clock.now() - heard < kShortOutage;
  const TimePoint give_up = std::min(ctx.deadline, clock.now() + kShortOutage);
  for (;;) {
    auto outcome = co_await run_on(options_.executor, catch_up_here());
    if (outcome || !may_retry || clock.now() >= give_up) co_return outcome;
    co_await clock.sleep(options_.interval);
  }
}

// One reading at a time, for all who wait: so it has a deadline of its own, not that of who came first. One that began before the
// call may have missed what it is called for.
task<Result<void>> Directory::catch_up_here() {
  const std::uint64_t needed = begun_ + 1;
  while (ended_ < needed) {
    if (reading_) {
      const auto ended = std::make_shared<Event>();
      waiting_.push_back(ended);
      co_await ended->wait();
      continue;
    }
    ++begun_;
    outcome_ = co_await read_alone(soon());
    ended_ = begun_;
  }
  co_return outcome_;
}

task<Result<void>> Directory::read_alone(Context ctx) {
  reading_ = true;
  auto read = co_await read_news(ctx);
  reading_ = false;
  for (const auto& waiting : std::exchange(waiting_, {})) waiting->set();
  co_return read;
}

task<Result<void>> Directory::read_news(Context ctx) {
  const TimePoint asked = options_.clock->now() - (ctx.may_lag ? kLagMax : Duration::zero());
  for (bool more = true; more;) {
    CO_TRY(const metadata::RecordPage page, co_await options_.metadata->records(ctx, position_, kPage));
    if (page.anew && position_.after != 0) {
      for (const auto& [id, tenant] : data_) changed_.insert(id);
      data_.clear();
      data_.emplace(kDefaultTenant, default_tenant());
      tenants_revision_ = 0;
      gone_.clear();
    }
    for (const metadata::Record& record : page.records) take(record);
    position_ = page.next;
    more = page.more;
  }
  publish();
  heard_.store(asked.time_since_epoch().count(), std::memory_order_release);
  co_return Result<void>();
}

template <class T>
void Directory::take(Named<T>& entities, std::string_view name, const metadata::Record& record) {
  T entity;
  if (record.erased()) entities.erase(name);
  else if (entity.ParseFromString(record.value())) entities.put(std::string(name), std::make_shared<const T>(std::move(entity)));
  else LOG(error, "iam", "the record of an account is damaged", field("record", record.key()));
}

void Directory::take(const metadata::Record& record) {
  if (record.key() == kTenantsRecord) {
    tenants_revision_ = record.revision();
    return;
  }
  const RecordName name = parse_record_name(record.key());
  if (name.kind == "used") {
    take_use(std::string(name.name), record);
    return;
  }
  if (name.kind.empty()) {
    if (options_.others) options_.others(record);
    return;
  }
  if (name.kind == "gone") {
    if (record.erased()) gone_.erase(std::string(name.tenant));
    else gone_.emplace(name.tenant);
    return;
  }
  changed_.emplace(name.tenant);
  if (name.kind == "tenant" && record.erased()) {
    if (const auto it = data_.find(name.tenant); it != data_.end()) data_.erase(it);
    return;
  }
  TenantData& data = data_[std::string(name.tenant)];
  if (name.kind == "user") take(data.users, name.name, record);
  else if (name.kind == "group") take(data.groups, name.name, record);
  else if (name.kind == "role") take(data.roles, name.name, record);
  else if (name.kind == "policy") take(data.policies, name.name, record);
  else if (name.kind == "device") take(data.devices, name.name, record);
  else if (name.kind == "provider") take(data.providers, name.name, record);
  else if (name.kind == "former") take(data.former, name.name, record);
  else if (name.kind == "former-role") take(data.former_roles, name.name, record);
  else if (name.kind == "bucket") take(data.buckets, name.name, record);
  else if (name.kind == "tenant" && data.tenant.ParseFromString(record.value())) data.revision = record.revision();
  end_keys_of_other_roots(data);
}

// As in MinIO, a root with another name is another user, and a new password changes nothing.
void Directory::end_keys_of_other_roots(TenantData& data) const {
  for (AccessKey& key : *data.tenant.mutable_keys()) {
    if (!key.root_key().empty() && key.root_key() != root_key()) key.set_inactive(true);
  }
}

task<void> Directory::set_root(std::string access_key, std::string secret_key) {
  return run_on(options_.executor, set_root_here(std::move(access_key), std::move(secret_key)));
}

task<void> Directory::set_root_here(std::string access_key, std::string secret_key) {
  Credential next = root();
  next.access_key = std::move(access_key);
  next.secret_key = std::move(secret_key);
  root_.store(std::make_shared<const Credential>(std::move(next)));
  for (auto& [id, data] : data_) {
    end_keys_of_other_roots(data);
    changed_.insert(id);
  }
  co_return;  // the next reading publishes them
}

// What belongs to a tenant may be heard of before the tenant itself; it has no name until then.
void Directory::publish() {
  if (changed_.empty() && tenants_revision_ == snapshot_.load()->tenants_revision) return;
  for (const std::string& id : changed_) {
    const auto data = data_.find(id);
    TenantPtr& view = views_[id];
    if (data == data_.end() || data->second.tenant.name().empty()) views_.erase(id);
    else view = std::make_shared<const TenantView>(data->second, box_, view.get());
  }
  changed_.clear();
  auto next = std::make_shared<Snapshot>();
  next->tenants_revision = tenants_revision_;
  next->gone = gone_;
  for (const std::string& name : gone_) next->tenants_by_number[policy::account_number(name)] = name;
  for (const auto& [id, view] : views_) {
    next->tenants[view->name()] = view;
    next->tenants_by_number[policy::account_number(view->name())] = view->name();
    const Tenant& tenant = view->data().tenant;
    if (!tenant.names_of().empty()) next->shared_names.insert(tenant.names_of());
    if (!tenant.email().empty()) next->tenants_by_email.emplace(to_lower(tenant.email()), tenant.name());
    for (const TenantView::Key& known : view->keys()) {
      Key& key = next->keys[known.id];
      key.secret = known.secret;
      key.identity = known.identity;
      key.last_use = use_of(known.id);
    }
  }
  snapshot_.store(std::move(next));
  if (options_.tell) options_.tell(tenants());
  forget_uses();
}

}  // namespace gabion::gateway::iam
