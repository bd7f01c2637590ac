#include <algorithm>

#include "common/storage_classes.h"
#include "gateway/iam/account_edits.h"
#include "gateway/iam/names.h"
#include "gateway/iam/record_names.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::iam {
namespace {

constexpr int kTenantAttempts = 50;
constexpr int kErasedAtOnce = 900;

Result<void> check_operates(const Identity& by) {
  if (by.operates) return {};
  return Error(Errc::denied, "only the root user of the default tenant manages tenants");
}

void write_tenant(metadata::ChangeRecords& change, const Tenant& tenant) {
  metadata::Record& record = *change.add_records();
  record.set_key(tenant_record(tenant.id()));
  record.set_value(tenant.SerializeAsString());
}

void expect(metadata::ChangeRecords& change, std::string key, std::uint64_t revision) {
  metadata::RecordCheck& check = *change.add_checks();
  check.set_key(std::move(key));
  check.set_revision(revision);
}

void erase(metadata::ChangeRecords& change, std::string key) {
  metadata::Record& record = *change.add_records();
  record.set_key(std::move(key));
  record.set_erased(true);
}

template <class T>
void erase_entities(metadata::ChangeRecords& change, std::string_view kind, const std::string& tenant, const Named<T>& entities) {
  for (const auto& [name, entity] : entities.all()) {
    if (change.records_size() >= kErasedAtOnce) return;
    erase(change, entity_record(kind, tenant, name));
    if constexpr (std::is_same_v<T, User>) {
      for (const AccessKey& key : entity->keys()) erase(change, entity_record("used", tenant, key.id()));
    }
  }
}

constexpr std::size_t kEmailMax = 254;

Result<void> check_email(const Directory& directory, std::string_view tenant, std::string_view email) {
  if (email.empty()) return {};
  const auto at = email.find('@');
  const bool sound = email.size() <= kEmailMax && at != 0 && at != std::string_view::npos && at + 1 != email.size() &&
                     std::none_of(email.begin(), email.end(), [](char c) { return c <= ' ' || c == ',' || c == '"' || c > '~'; });
  if (!sound) return Error(Errc::invalid, fmt::format("'{}' is not a valid email address", email));
  const std::string known = directory.tenant_of_email(email);
  if (known.empty() || known == tenant) return {};
  return Error(Errc::already_exists, fmt::format("tenant '{}' already has this email address", known));
}

// Policies may have granted something to the tenant that has or had the number.
Result<void> check_number(const Directory& directory, const std::string& name) {
  const std::string other = directory.tenant_named(policy::account_number(name));
  if (!directory.has_tenant(other) && !directory.was_deleted(other)) return {};
  return Error(Errc::already_exists,
               fmt::format("'{}' would have the account number of tenant '{}': choose another name", name, other));
}

// Empty: STANDARD.
task<Result<void>> check_class(metadata::Metadata& metadata, Context ctx, std::string name) {
  if (name.empty() || name == kReducedClass) co_return Result<void>();
  CO_TRY(const auto current, co_await metadata.cluster_state(ctx));
  const auto& classes = current.state.classes();
  const bool known = std::any_of(classes.begin(), classes.end(), [&](const auto& each) { return each.name() == name; });
  if (known) co_return Result<void>();
  co_return Error(Errc::not_found, fmt::format("there is no storage class {}; see: gabion admin class ls", name));
}

// Whoever shares with a tenant shares with all that it shares with.
Result<std::string> find_names(const Directory& directory, const std::string& tenant) {
  if (tenant.empty()) return std::string();
  if (!directory.has_tenant(tenant)) return Error(Errc::not_found, fmt::format("there is no tenant '{}'", tenant));
  return directory.traits(tenant).names;
}

}  // namespace

AccessKey Accounts::make_key(const std::string& secret) const {
  AccessKey key;
  key.set_id(make_id("AKIA", *options_.rng));
  key.set_secret(options_.directory->secrets().seal(secret, key.id(), *options_.rng));
  key.set_created_us(options_.clock->wall());
  return key;
}

task<Result<NewKey>> Accounts::create_tenant(Context ctx, IdentityPtr by, std::string name, NewTenant more) {
  CO_CHECK(check_operates(*by));
  CO_CHECK(check_tenant_name(name));
  const std::string secret = make_secret(*options_.rng);
  Tenant tenant;
  tenant.set_id(make_id("T", *options_.rng));
  tenant.set_name(name);
  tenant.set_created_us(options_.clock->wall());
  tenant.set_email(more.email);
  *tenant.add_keys() = make_key(secret);
  for (int attempt = 0; attempt < kTenantAttempts; ++attempt) {
    CO_CHECK(co_await options_.directory->catch_up(ctx));
    if (options_.directory->tenant(name)) co_return Error(Errc::already_exists, fmt::format("tenant '{}' already exists", name));
    // Others may have granted something to the former one, by the name.
    if (options_.directory->was_deleted(name)) {
      co_return Error(Errc::already_exists, fmt::format("there was a tenant '{}': names cannot be reused", name));
    }
    CO_CHECK(check_number(*options_.directory, name));
    CO_CHECK(check_email(*options_.directory, name, more.email));
    CO_TRY(std::string names_of, find_names(*options_.directory, more.names_of));
    tenant.set_names_of(std::move(names_of));
    const TenantPtr cluster = options_.directory->tenant(kDefaultTenant);
    if (cluster->data().tenant.has_new_tenants()) *tenant.mutable_limits() = cluster->data().tenant.new_tenants();
    metadata::ChangeRecords change;
    expect(change, std::string(kTenantsRecord), options_.directory->tenants_revision());
    change.add_records()->set_key(std::string(kTenantsRecord));
    write_tenant(change, tenant);
    change.set_without_buckets(name);  // that an earlier version left behind
    CO_TRY(const bool won, co_await commit(ctx, std::move(change)));
    if (!won) continue;
    CO_CHECK(co_await options_.directory->catch_up(ctx));
    co_return NewKey{tenant.keys(0).id(), secret, "", tenant.created_us()};
  }
  co_return Error(Errc::unavailable, "too many concurrent tenant changes; try again");
}

task<Result<void>> Accounts::change_tenant(Context ctx, IdentityPtr by, std::string name, TenantChange wanted) {
  CO_CHECK(check_operates(*by));
  if (wanted.email) {
    CO_CHECK(co_await options_.directory->catch_up(ctx));
    CO_CHECK(check_email(*options_.directory, name, *wanted.email));
  }
  if (wanted.storage_class) CO_CHECK(co_await check_class(*options_.metadata, ctx, *wanted.storage_class));
  co_return co_await change(ctx, Actor(by, name), [wanted](TenantData& data) {
    if (wanted.email) data.tenant.set_email(*wanted.email);
    if (wanted.public_access) data.tenant.set_public_access(*wanted.public_access);
    if (wanted.storage_class) data.tenant.set_storage_class(*wanted.storage_class);
    return Result<void>();
  });
}

task<Result<void>> Accounts::set_tenant_state(Context ctx, IdentityPtr by, std::string name, TenantState state) {
  CO_CHECK(check_operates(*by));
  if (name == kDefaultTenant) {
    co_return Error(Errc::invalid, "the default tenant operates the cluster and cannot be suspended or restricted");
  }
  co_return co_await change(ctx, Actor(by, name), [state](TenantData& data) -> Result<void> {
    if (data.tenant.has_deletion()) return Error(Errc::conflict, "the tenant is being deleted");
    data.tenant.set_suspended(state == TenantState::suspended);
    data.tenant.set_read_only(state == TenantState::read_only);
    return {};
  });
}

Result<void> Accounts::check_deletable(std::string_view name) {
  if (name != kDefaultTenant) return {};
  return Error(Errc::invalid, "the default tenant operates the cluster and cannot be deleted");
}

task<Result<TenantDeletion>> Accounts::order_deletion(Context ctx, std::string name, TenantDeletion order) {
  const Edit mark = [&order](TenantData& data) {
    if (data.tenant.has_deletion()) order = data.tenant.deletion();
    *data.tenant.mutable_deletion() = order;
    return Result<void>();
  };
  CO_CHECK(co_await change(ctx, Actor(root_of(std::string(kDefaultTenant)), name), mark));
  co_return order;
}

task<Result<void>> Accounts::withdraw_deletion(Context ctx, std::string name) {
  return change(ctx, Actor(root_of(std::string(kDefaultTenant)), std::move(name)), [](TenantData& data) {
    data.tenant.clear_deletion();
    return Result<void>();
  });
}

// What the tenant has goes first, so that nothing is left that belongs to nobody. Small tenants go in one piece.
task<Result<bool>> Accounts::delete_some(Context ctx, const TenantView& tenant) {
  const TenantData& data = tenant.data();
  const std::string& id = data.tenant.id();
  metadata::ChangeRecords change;
  expect(change, tenant_record(id), data.revision);
  change.set_without_buckets(tenant.name());
  erase_entities(change, "user", id, data.users);
  erase_entities(change, "group", id, data.groups);
  erase_entities(change, "role", id, data.roles);
  erase_entities(change, "policy", id, data.policies);
  erase_entities(change, "device", id, data.devices);
  erase_entities(change, "provider", id, data.providers);
  erase_entities(change, "former", id, data.former);
  erase_entities(change, "former-role", id, data.former_roles);
  erase_entities(change, "bucket", id, data.buckets);
  const bool last = change.records_size() < kErasedAtOnce;
  if (last) {
    expect(change, std::string(kTenantsRecord), options_.directory->tenants_revision());
    change.add_records()->set_key(std::string(kTenantsRecord));
    for (const AccessKey& key : data.tenant.keys()) erase(change, entity_record("used", id, key.id()));
    erase(change, tenant_record(id));
    change.add_records()->set_key(gone_record(tenant.name()));
  } else {
    Tenant going = data.tenant;
    going.set_suspended(true);
    write_tenant(change, going);
  }
  CO_TRY(const bool won, co_await commit(ctx, std::move(change)));
  co_return won && last;
}

task<Result<void>> Accounts::delete_tenant(Context ctx, IdentityPtr by, std::string name) {
  CO_CHECK(check_operates(*by));
  CO_CHECK(check_deletable(name));
  for (int attempt = 0; attempt < kTenantAttempts; ++attempt) {
    CO_TRY(const TenantPtr now, co_await tenant(ctx, name));
    CO_TRY(const bool gone, co_await delete_some(ctx, *now));
    if (gone) co_return co_await options_.directory->catch_up(ctx);
  }
  co_return Error(Errc::unavailable, "the tenant is only partly deleted because of its size: delete it again");
}

}  // namespace gabion::gateway::iam
