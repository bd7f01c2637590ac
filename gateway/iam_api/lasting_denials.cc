#include "gateway/iam_api/lasting_denials.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "gateway/iam/accounts.h"
#include "gateway/iam/namesakes.h"
#include "gateway/policy/account_number.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam::api {
namespace {

// The user's boundary and policies with a Deny: where each is from, by its text.
std::map<std::string, std::string> denials_of(const TenantData& data, const User& user) {
  std::map<std::string, std::string> out;
  const auto add_from = [&](const auto& holder, std::string_view kind) {
    const auto add = [&](const std::string& name, const std::string& text) {
      const auto parsed = policy::parse_large(text);
      if (!parsed || (*parsed)->has_deny())
        out[text] = fmt::format("the Deny of the {} {} (policy {})", kind, holder.name(), name);
    };
    for (const InlinePolicy& each : holder.policies()) add(each.name(), each.document());
    for (const std::string& arn : holder.attached()) {
      if (const ManagedPolicy* const managed = find_policy(data, arn)) add(managed->name(), current_document(*managed));
    }
  };
  add_from(user, "user");
  for (const std::string& name : user.groups()) {
    if (const Group* const group = data.groups.find(name)) add_from(*group, "group");
  }
  if (!user.boundary().empty()) out[user.boundary()] = "the permissions boundary of " + user.name();
  return out;
}

bool spares_bound_user(const TenantData& data, const boost::json::value& statement, const User& former, const User& bound) {
  const std::string text = to_lower(boost::json::serialize(statement));
  const auto has = [&](std::string_view part) { return text.find(to_lower(part)) != std::string::npos; };
  const auto has_value = [&](std::string_view value) { return has(fmt::format(R"("{}")", value)); };
  const auto names = [&](const User& user) {
    return has_value(user.id()) || std::ranges::any_of(stored_arns(data.tenant.name(), user), [&](const std::string& arn) {
             return has_value(arn) || has_value(policy::with_account_number(arn)) || has_value(arn.substr(arn.rfind('/') + 1));
           });
  };
  if (!has(R"("Effect":"Deny")") || names(former) == names(bound)) return false;
  return names(former) || has("NotPrincipal") || has("NotEquals") || has("NotLike");
}

}  // namespace

Result<void> check_no_deny_ends(const TenantData& before, const std::string& former, const TenantData& after,
                                const std::string& bound) {
  const auto remaining = denials_of(after, *after.users.find(bound));
  for (const auto& [text, origin] : denials_of(before, *before.users.find(former))) {
    if (remaining.contains(text)) continue;
    return Error(Errc::conflict,
                 fmt::format("{0} would end for this person and their links; first give the user {1} the same policy, "
                             "or disable {2} and take the group or policy from that user",
                             origin, bound, former));
  }
  return {};
}

Result<void> check_named_denials(const TenantData& data, const std::string& former, const std::string& bound,
                                 const std::map<std::string, std::string>& bucket_policies) {
  const auto spares = [&](const boost::json::value& statement) {
    return spares_bound_user(data, statement, *data.users.find(former), *data.users.find(bound));
  };
  const auto check = [&](std::string_view kind, const std::string& name, const std::string& text) -> Result<void> {
    boost::system::error_code damaged;
    const boost::json::value document = boost::json::parse(text, damaged);
    const boost::json::value* const all = document.find_pointer("/Statement", damaged);
    if (all != nullptr && !(all->is_array() ? std::ranges::any_of(all->get_array(), spares) : spares(*all))) return {};
    return Error(
        Errc::conflict,
        fmt::format("the Deny of the {} {} could end for this person; first name both {} and {} in that statement, or neither",
                    kind, name, former, bound));
  };
  for (const auto& [name, text] : bucket_policies) TRY_OK(check("bucket", name, text));
  for (const auto& [name, role] : data.roles.all()) TRY_OK(check("role", name, role->trust()));
  return {};
}

}  // namespace gabion::gateway::iam::api
