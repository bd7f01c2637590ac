// What the changes of accounts share: finding entities, limits, and the errors that go with them. For the sources of Accounts
// alone.
#pragma once

#include <fmt/format.h>

#include <algorithm>

#include "common/result.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/names.h"

namespace gabion::gateway::iam {

inline Error exists_already(std::string_view kind, std::string_view name) {
  return {Errc::already_exists, fmt::format("there is a {} named '{}'", kind, name)};
}
inline Error over_limit(std::string_view what, std::size_t limit) {
  return {Errc::too_large, fmt::format("the limit of {} is {}", what, limit)};
}

template <class T>
Result<const T*> find(const Named<T>& entities, std::string_view kind, std::string_view name) {
  if (const T* const entity = entities.find(name)) return entity;
  return Error(Errc::not_found, fmt::format("there is no {} named '{}'", kind, name));
}

template <class T>
Result<void> check_room(const Named<T>& entities) {
  if (entities.size() >= kEntitiesMax) return over_limit("these in a tenant", kEntitiesMax);
  return {};
}

inline Result<void> check_entity(const NewEntity& wanted, std::size_t name_max) {
  TRY_OK(check_name(wanted.name, name_max, "the name"));
  return check_path(wanted.path);
}

template <class T>
T make_entity(const NewEntity& wanted, std::string_view id_prefix, const Accounts::Options& options) {
  T entity;
  entity.set_id(make_id(id_prefix, *options.rng));
  entity.set_name(wanted.name);
  entity.set_path(wanted.path);
  entity.set_created_us(options.clock->wall());
  return entity;
}

template <class Repeated>
bool contains(const Repeated& list, std::string_view text) {
  return std::find(list.begin(), list.end(), text) != list.end();
}
template <class Repeated>
void remove(Repeated& list, std::string_view text) {
  list.erase(std::remove(list.begin(), list.end(), text), list.end());
}

// A managed policy of the tenant, or one that every tenant has.
Result<void> check_policy_exists(const TenantData& data, std::string_view arn);
inline Result<void> check_boundary(const TenantData& data, std::string_view arn) {
  return arn.empty() ? Result<void>() : check_policy_exists(data, arn);
}
// `length_max` in characters without white space.
Result<void> check_document(const std::string& document, std::size_t length_max);

// `owner` "": root.
Result<void> add_key(TenantData& data, const std::string& owner, const AccessKey& key);

// Calls `edit` with the user, group or role, which may be changed.
template <class Edit>
Result<void> edit_holder(TenantData& data, const Holder& holder, Edit edit) {
  const auto within = [&](auto& entities, std::string_view kind) -> Result<void> {
    TRY_OK(find(entities, kind, holder.name));
    return edit(*entities.edit(holder.name));
  };
  switch (holder.kind) {
    case Holder::Kind::user: return within(data.users, "user");
    case Holder::Kind::group: return within(data.groups, "group");
    case Holder::Kind::role: return within(data.roles, "role");
  }
  return Error(Errc::internal, "no such kind of holder");
}

}  // namespace gabion::gateway::iam
