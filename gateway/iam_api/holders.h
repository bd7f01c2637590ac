// What users, groups and roles have in common for those who ask about them. Pure.
#pragma once

#include <fmt/format.h>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

inline ApiError no_such(std::string_view kind, std::string_view name) {
  return ApiError(kNoSuchEntity, fmt::format("The {} with name {} cannot be found.", kind, name));
}

template <class T>
ApiResult<const T*> find_in(const Named<T>& entities, std::string_view kind, std::string_view name) {
  const T* const entity = entities.find(name);
  if (entity == nullptr) return no_such(kind, name);
  return entity;
}

// By what the action is about, whatever other names the request holds.
ApiResult<Holder> holder_of(const Call& call);

// Calls `use` with the User, Group or Role.
template <class Use>
ApiResult<> with_holder(const TenantData& data, const Holder& holder, Use use) {
  switch (holder.kind) {
    case Holder::Kind::user: {
      TRY(const User* user, find_in(data.users, "user", holder.name));
      return use(*user);
    }
    case Holder::Kind::group: {
      TRY(const Group* group, find_in(data.groups, "group", holder.name));
      return use(*group);
    }
    case Holder::Kind::role: break;
  }
  TRY(const Role* role, find_in(data.roles, "role", holder.name));
  return use(*role);
}

}  // namespace gabion::gateway::iam::api
