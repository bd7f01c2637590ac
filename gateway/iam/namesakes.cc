#include "gateway/iam/namesakes.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/iam/names.h"
#include "gateway/iam/tenant_view.h"
#include "gateway/policy/account_number.h"
#include "gateway/policy/user_principals.h"

namespace gabion::gateway::iam {
namespace {

std::string with_holder_number(std::string_view arn, std::uint32_t namesakes) { return fmt::format("{}#{}", arn, namesakes + 1); }

std::string present_arn(std::string_view tenant, const User& user) { return make_arn(tenant, "user", user.path(), user.name()); }

const User* find_arn_holder(std::string_view tenant, const Named<User>& users, const NumberedArn& wanted) {
  const std::string stored = stored_arn(policy::with_account(wanted.arn, tenant), wanted.namesakes);
  const auto has_had = [&](const User& user) {
    if (user.name() != wanted.name && user.former_arns().empty()) return false;
    return std::ranges::count(stored_arns(tenant, user), stored) != 0;
  };
  if (const User* const named = users.find(wanted.name); named != nullptr && has_had(*named)) return named;
  for (const auto& [key, user] : users.all()) {
    if (has_had(*user)) return user.get();
  }
  return nullptr;
}

// Also from the ARN of a session. Empty if it is a user's ARN or name.
std::string_view role_name_in(const NumberedArn& named) {
  const std::string_view path = named.arn.substr(named.arn.rfind(':') + 1);
  if (path.starts_with("assumed-role/")) return split(path, '/')[1];
  return path.starts_with("role/") ? named.name : std::string_view();
}

// Of the user or role that has the name, or else of the next one to get it.
std::uint32_t present_namesakes(const TenantData& data, const NumberedArn& named) {
  const std::string_view role = role_name_in(named);
  if (role.empty()) return namesakes_of(data, named.name);
  if (const Role* const present = data.roles.find(role)) return present->namesakes();
  const Role* const former = data.former_roles.find(role);
  return former != nullptr ? former->namesakes() + 1 : 0;
}

const User* find_renamed_user(const TenantData& data, const NumberedArn& wanted) {
  for (const auto& [key, user] : data.users.all()) {
    for (const std::string& stored : user->former_arns()) {
      const NumberedArn former(stored);
      if (former.name == wanted.arn && former.namesakes == wanted.namesakes) return user.get();
    }
  }
  return nullptr;
}

}  // namespace

std::string stored_arn(std::string_view arn, std::uint32_t namesakes) {
  return namesakes == 0 ? std::string(arn) : with_holder_number(arn, namesakes);
}

NumberedArn::NumberedArn(std::string_view stored) : arn(stored) {
  const std::size_t mark = stored.rfind('#');
  const std::uint64_t number = mark == std::string_view::npos ? 0 : parse_u64(stored.substr(mark + 1)).value_or(0);
  if (number != 0 && number < UINT32_MAX) {
    arn = stored.substr(0, mark);
    namesakes = static_cast<std::uint32_t>(number - 1);
  }
  name = arn.substr(arn.rfind('/') + 1);
}

std::vector<std::string> stored_arns(std::string_view tenant, const User& user) {
  std::vector<std::string> out{stored_arn(present_arn(tenant, user), user.namesakes())};
  out.insert(out.end(), user.former_arns().begin(), user.former_arns().end());
  return out;
}

std::uint32_t count_name_holders(const TenantData& data, std::string_view name) {
  std::uint32_t holders = 0;
  for (const Named<User>* users : {&data.users, &data.former}) {
    for (const auto& [key, user] : users->all()) {
      if (equals_ignoring_case(user->name(), name)) holders = std::max(holders, user->namesakes() + 1);
      for (const std::string& stored : user->former_arns()) {
        const NumberedArn former(stored);
        if (equals_ignoring_case(former.name, name)) holders = std::max(holders, former.namesakes + 1);
      }
    }
  }
  return holders;
}

std::uint32_t namesakes_of(const TenantData& data, std::string_view name) {
  const User* const user = data.users.find(name);
  return user != nullptr ? user->namesakes() : count_name_holders(data, name);
}

bool has_principal(const TenantData& data, std::string_view arn) {
  const std::string& tenant = data.tenant.name();
  const NumberedArn named(arn);
  if (named.arn != arn && !role_name_in(named).empty()) return named.namesakes < present_namesakes(data, named);
  if (named.arn != arn) return find_arn_holder(tenant, data.users, named) || find_arn_holder(tenant, data.former, named);
  const auto is_among = [&](const auto& entities, std::string_view kind) {
    const auto* const entity = entities.find(named.name);
    return entity != nullptr && make_arn(tenant, kind, entity->path(), entity->name()) == arn;
  };
  return is_among(data.users, "user") || is_among(data.roles, "role");
}

std::string bind_principals(const CredentialSource& accounts, std::string_view owner, std::string policy) {
  return policy::replace_user_principals(std::move(policy), [&](std::string_view written, std::string_view account) {
    const NumberedArn named(written);
    const TenantPtr tenant =
        named.arn == written ? accounts.tenant(accounts.tenant_named(account.empty() ? owner : account)) : nullptr;
    return stored_arn(named.arn, tenant ? present_namesakes(tenant->data(), named) : named.namesakes);
  });
}

std::string show_principals(const TenantData& owner, std::string policy) {
  const std::string& tenant = owner.tenant.name();
  return policy::replace_user_principals(std::move(policy), [&](std::string_view stored, std::string_view account) {
    const NumberedArn named(stored);
    if (const User* const user = account.empty() ? find_renamed_user(owner, named) : nullptr) return user->name();
    if (!account.empty() && !policy::is_account_of(account, tenant)) return std::string(named.arn);
    if (const User* const user = find_arn_holder(tenant, owner.users, named)) return present_arn(account, *user);
    const bool is_awaited = named.namesakes == present_namesakes(owner, named);
    return is_awaited ? std::string(named.arn) : with_holder_number(named.arn, named.namesakes);
  });
}

}  // namespace gabion::gateway::iam
