#include "maintenance/import/accounts_import.h"

#include <fmt/format.h>

#include <string_view>
#include <utility>

#include "common/text.h"
#include "gateway/iam/names.h"

namespace gabion::importer {
namespace {

namespace iam = gateway::iam;

constexpr std::string_view kImportedPath = "/imported/";

// nullptr: there is none. Names that differ only in case are the same here, but were not at the source.
template <class T>
Result<const T*> find_imported(const iam::Named<T>& entities, std::string_view kind, const std::string& name) {
  const T* const entity = entities.find(name);
  if (entity == nullptr || (entity->path() == kImportedPath && entity->name() == name)) return entity;
  return Error(Errc::already_exists, fmt::format("the tenant has another {} named '{}'", kind, entity->name()));
}

template <class T>
Result<void> require_imported(const iam::Named<T>& entities, std::string_view kind, const std::string& name) {
  TRY(const T* const entity, find_imported(entities, kind, name));
  if (entity == nullptr) return Error(Errc::not_found, fmt::format("the {} '{}' is not imported", kind, name));
  return {};
}

template <class T>
Result<void> set_policies(const iam::TenantData& data, const ImportedAccount& account, T& entity) {
  if (account.policies.size() > iam::kMinioListMax) {
    return Error(Errc::too_large, fmt::format("it has more than {} policies", iam::kMinioListMax));
  }
  entity.clear_attached();
  for (const std::string& name : account.policies) {
    TRY_OK(require_imported(data.policies, "policy", name));
    entity.add_attached(iam::make_arn(data.tenant.name(), "policy", kImportedPath, name));
  }
  return {};
}

iam::NewEntity imported_entity(const ImportedAccount& account) {
  return iam::NewEntity(account.name, std::string(kImportedPath));
}

}  // namespace

task<Result<void>> import_policy(iam::Accounts& accounts, Context ctx, iam::Actor actor, ImportedAccount policy) {
  return accounts.put_policy(ctx, std::move(actor), imported_entity(policy), policy.document, {});
}

task<Result<void>> import_group(iam::Accounts& accounts, Context ctx, iam::Actor actor, ImportedAccount group) {
  const auto created = co_await accounts.create_group(ctx, actor, imported_entity(group));
  if (!created && created.error().code != Errc::already_exists) co_return created.error();
  co_return co_await accounts.change(ctx, actor, [&group](iam::TenantData& data) -> Result<void> {
    TRY_OK(require_imported(data.groups, "group", group.name));
    iam::Group& entity = *data.groups.edit(group.name);
    entity.set_disabled(group.disabled);
    return set_policies(data, group, entity);
  });
}

task<Result<void>> import_user(iam::Accounts& accounts, Context ctx, iam::Actor actor, ImportedAccount user) {
  if (user.groups.size() > iam::kMinioListMax) {
    co_return Error(Errc::too_large, fmt::format("it is in more than {} groups", iam::kMinioListMax));
  }
  const auto created = co_await accounts.create_user(ctx, actor, imported_entity(user));
  if (!created && created.error().code != Errc::already_exists) co_return created.error();
  co_return co_await accounts.change(ctx, actor, [&user](iam::TenantData& data) -> Result<void> {
    TRY_OK(require_imported(data.users, "user", user.name));
    iam::User& entity = *data.users.edit(user.name);
    entity.set_disabled(user.disabled);
    entity.clear_groups();
    for (const std::string& name : user.groups) {
      TRY_OK(require_imported(data.groups, "group", name));
      entity.add_groups(to_lower(name));
    }
    return set_policies(data, user, entity);
  });
}

}  // namespace gabion::importer
