#include "gateway/iam/accounts.h"

#include <set>

#include "common/log.h"
#include "gateway/iam/account_edits.h"
#include "gateway/iam/authority.h"
#include "gateway/iam/changed_entities.h"
#include "gateway/iam/departures.h"
#include "gateway/iam/group_history.h"
#include "gateway/iam/limit_rules.h"
#include "gateway/iam/names.h"
#include "gateway/iam/notices.h"
#include "gateway/iam/record_names.h"

namespace gabion::gateway::iam {
namespace {

constexpr int kAttempts = 50;
constexpr Duration kPauseMax = std::chrono::milliseconds(20);

template <class T>
void add_record(metadata::ChangeRecords& change, std::string key, const T& entity) {
  metadata::Record& record = *change.add_records();
  record.set_key(std::move(key));
  record.set_value(entity.SerializeAsString());
}

void erase_record(metadata::ChangeRecords& change, std::string key) {
  metadata::Record& record = *change.add_records();
  record.set_key(std::move(key));
  record.set_erased(true);
}

template <class T>
void add_changes(metadata::ChangeRecords& change, std::string_view kind, const std::string& tenant, const Named<T>& before,
                 const Named<T>& after) {
  for (const auto& [name, old, entity] : changed_entities(before, after)) {
    if (entity == nullptr) erase_record(change, entity_record(kind, tenant, name));
    else add_record(change, entity_record(kind, tenant, name), *entity);
  }
}

// The keys of root and of users that are other ones in `than`.
std::set<std::string> changed_keys(const TenantData& data, const TenantData& than) {
  std::set<std::string> ids;
  for (const AccessKey& key : data.tenant.keys()) ids.insert(key.id());
  for (const auto& [name, other, user] : changed_entities(than.users, data.users)) {
    if (user == nullptr) continue;
    for (const AccessKey& key : user->keys()) ids.insert(key.id());
  }
  return ids;
}

// Nothing when it is all as before.
metadata::ChangeRecords difference(const TenantData& before, const TenantData& after) {
  const std::string& tenant = before.tenant.id();
  metadata::ChangeRecords change;
  add_changes(change, "user", tenant, before.users, after.users);
  add_changes(change, "former", tenant, before.former, after.former);
  add_changes(change, "former-role", tenant, before.former_roles, after.former_roles);
  add_changes(change, "group", tenant, before.groups, after.groups);
  add_changes(change, "role", tenant, before.roles, after.roles);
  add_changes(change, "policy", tenant, before.policies, after.policies);
  add_changes(change, "device", tenant, before.devices, after.devices);
  add_changes(change, "provider", tenant, before.providers, after.providers);
  add_changes(change, "bucket", tenant, before.buckets, after.buckets);
  if (change.records_size() == 0 && before.tenant.SerializeAsString() == after.tenant.SerializeAsString()) return change;
  const auto kept = changed_keys(after, before);
  for (const std::string& key : changed_keys(before, after)) {
    if (!kept.contains(key)) erase_record(change, entity_record("used", tenant, key));
  }
  add_record(change, tenant_record(tenant), after.tenant);
  metadata::RecordCheck& check = *change.add_checks();
  check.set_key(tenant_record(tenant));
  check.set_revision(before.revision);
  return change;
}

}  // namespace

task<Result<TenantPtr>> Accounts::tenant(Context ctx, std::string name) {
  CO_CHECK(co_await options_.directory->catch_up(ctx));
  if (auto found = options_.directory->tenant(name)) co_return found;
  co_return Error(Errc::not_found, fmt::format("there is no tenant '{}'", name));
}

task<Result<std::vector<TenantPtr>>> Accounts::tenants(Context ctx) {
  CO_CHECK(co_await options_.directory->catch_up(ctx));
  co_return options_.directory->tenants();
}

task<Result<bool>> Accounts::commit(Context ctx, metadata::ChangeRecords change) {
  metadata::Command command;
  *command.mutable_change_records() = std::move(change);
  CO_TRY(const metadata::CommandResult result, co_await options_.metadata->commit(ctx, std::move(command)));
  if (result.outcome() == metadata::BUCKET_EXISTS) {
    co_return Error(Errc::conflict, fmt::format("the tenant has buckets: '{}' is one", result.detail()));
  }
  const bool won = result.outcome() == metadata::APPLIED;
  if (!won) co_await options_.clock->sleep(Duration(options_.rng->below(static_cast<std::uint64_t>(kPauseMax.count()))));
  co_return won;
}

task<Result<void>> Accounts::change(Context ctx, Actor actor, Edit edit) {
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    CO_TRY(const TenantPtr now, co_await tenant(ctx, actor.tenant));
    TenantData data = now->data();
    if (actor.precondition) CO_CHECK(actor.precondition(data));
    CO_CHECK(edit(data));
    CO_CHECK(check_authority(*actor.by, now->data(), data));
    give_default_limits(*now, data);
    record_group_changes(now->data(), data);
    record_principal_changes(*now, data);
    auto change = difference(now->data(), data);
    if (change.records_size() == 0) co_return Result<void>();
    CO_TRY(const bool won, co_await commit(ctx, std::move(change)));
    if (!won) continue;
    if (Notices* const notices = notices_) notices->note_change(now->data(), data);
    // It has happened. Should it not be known here in time, then a little later.
    const auto known = co_await options_.directory->catch_up(ctx);
    if (!known) LOG(warn, "iam", "an account change has not reached this node yet", field("error", known.error().message));
    co_return Result<void>();
  }
  co_return Error(Errc::unavailable, "too many concurrent changes to the tenant's accounts");
}

}  // namespace gabion::gateway::iam
