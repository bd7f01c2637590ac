#include "maintenance/import/accounts_import.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "common/crypto/digest.h"
#include "common/text.h"
#include "gateway/iam/names.h"
#include "maintenance/import/import.pb.h"

namespace gabion::importer {
namespace {

namespace iam = gateway::iam;

constexpr std::string_view kImportedPath = "/imported/";

// nullptr: there is none. Names that differ only in case are the same here, but were not at the source.
template <class T>
Result<const T*> find_imported(const iam::Named<T>& entities, std::string_view kind, const std::string& name) {
  const T* const entity = entities.find(name);
  if (entity == nullptr || (entity->path() == kImportedPath && entity->name() == name)) return entity;
  return Error(Errc::already_exists,
               fmt::format("the tenant has another {} named '{}'; delete it here to take the export's", kind, entity->name()));
}

template <class T>
Result<void> require_imported(const iam::Named<T>& entities, std::string_view kind, const std::string& name) {
  TRY(const T* const entity, find_imported(entities, kind, name));
  if (entity == nullptr) return Error(Errc::not_found, fmt::format("the {} '{}' is not imported", kind, name));
  return {};
}

bool is_imported_policy(const std::string& arn) { return arn.find(":policy/imported/") != std::string::npos; }

bool is_imported_group(const iam::TenantData& data, const std::string& name) {
  const iam::Group* const group = data.groups.find(name);
  return group == nullptr || group->path() == kImportedPath;
}

template <class List, class Predicate>
void erase_from(List& list, Predicate predicate) {
  list.erase(std::remove_if(list.begin(), list.end(), predicate), list.end());
}

template <class T>
Result<void> set_policies(const iam::TenantData& data, const ImportedAccount& account, T& entity) {
  if (account.policies.size() > iam::kMinioListMax) {
    return Error(Errc::too_large, fmt::format("it has more than {} policies", iam::kMinioListMax));
  }
  erase_from(*entity.mutable_attached(), is_imported_policy);
  for (const std::string& name : account.policies) {
    TRY_OK(require_imported(data.policies, "policy", name));
    entity.add_attached(iam::make_arn(data.tenant.name(), "policy", kImportedPath, name));
  }
  return {};
}

iam::NewEntity imported_entity(const ImportedAccount& account) {
  return iam::NewEntity(account.name, std::string(kImportedPath));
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
    erase_from(*entity.mutable_groups(), [&](const std::string& name) { return is_imported_group(data, name); });
    for (const std::string& name : user.groups) {
      TRY_OK(require_imported(data.groups, "group", name));
      entity.add_groups(to_lower(name));
    }
    return set_policies(data, user, entity);
  });
}

task<Result<void>> store_account(iam::Accounts& accounts, Context ctx, iam::Actor actor, ImportedAccount account) {
  if (account.type == "policy")
    co_return co_await accounts.put_policy(ctx, actor, imported_entity(account), account.document, {});
  if (account.type == "group") co_return co_await import_group(accounts, ctx, actor, std::move(account));
  if (account.type == "user") co_return co_await import_user(accounts, ctx, actor, std::move(account));
  if (account.type != "key" || account.user.empty()) {
    co_return Error(Errc::invalid, "'type' must be policy, group, user or key, and a key needs a user");
  }
  iam::GivenKey key;
  key.id = account.name;
  key.user = account.user;
  key.secret = account.secret;
  key.policy = account.document;
  key.description = account.description;
  key.inactive = account.disabled;
  CO_CHECK(co_await accounts.import_key(ctx, actor, std::move(key)));
  co_return Result<void>();
}

template <class T>
std::string imported_rights(const T* entity) {
  if (entity == nullptr || entity->path() != kImportedPath) return {};
  std::string out = entity->disabled() ? "disabled" : "enabled";
  for (const std::string& arn : entity->attached()) {
    if (is_imported_policy(arn)) out += " " + arn;
  }
  return out;
}

// All that an import would replace. Empty if the tenant lacks the account. A secret counts in its sealed form, so that its
// digest allows no guesses; after a rotation of the master key, every key therefore looks changed.
std::string replaced_state(const iam::TenantData& data, const ImportedAccount& account) {
  if (account.type == "group") return imported_rights(data.groups.find(account.name));
  if (account.type == "policy") {
    const iam::ManagedPolicy* const policy = data.policies.find(account.name);
    return policy == nullptr || policy->path() != kImportedPath ? "" : fmt::format("{} {}", policy->id(), policy->current());
  }
  const iam::User* const user = data.users.find(account.type == "key" ? account.user : account.name);
  std::string out = imported_rights(user);
  if (out.empty()) return out;
  if (account.type == "key") {
    const auto key = std::ranges::find(user->keys(), account.name, &iam::AccessKey::id);
    if (key == user->keys().end()) return {};
    return fmt::format("{} {}\n{}", key->inactive(), key->secret(), key->policy());
  }
  for (const std::string& group : user->groups()) {
    if (is_imported_group(data, group)) out += " " + group;
  }
  return out;
}

}  // namespace

task<Result<std::string>> import_account(iam::Accounts& accounts, metadata::RecordFollower& records, Context ctx,
                                         iam::Actor actor, ImportedAccount account) {
  CO_TRY(iam::TenantPtr tenant, co_await accounts.tenant(ctx, actor.tenant));
  const std::string record = fmt::format("import/account/{}/{}/{}/", tenant->data().tenant.id(), account.type, account.name);
  CO_TRY(const auto marks, co_await records.read<AccountMark>(ctx, record));
  const std::string before = replaced_state(tenant->data(), account);
  std::string note;
  if (!marks.empty() && before.empty()) {
    note = "it was deleted here after an earlier import, and is back";
  } else if (!marks.empty() && !account.disabled && sha256(as_bytes(before)) != marks.front().value.state()) {
    co_return std::string("it was changed here after an earlier import, and stays so; delete it here to take the export's");
  }
  CO_CHECK(co_await store_account(accounts, ctx, actor, account));
  CO_TRY(tenant, co_await accounts.tenant(ctx, actor.tenant));
  AccountMark mark;
  mark.set_state(sha256(as_bytes(replaced_state(tenant->data(), account))));
  CO_CHECK(co_await records.write(ctx, record, mark.SerializeAsString()));
  co_return note;
}

}  // namespace gabion::importer
