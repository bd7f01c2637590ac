#include "gateway/iam_api/lasting_denials.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "gateway/iam/accounts.h"
#include "gateway/iam/names.h"
#include "gateway/iam/namesakes.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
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
  if (const ManagedPolicy* const boundary = find_policy(data, user.boundary())) {
    out[current_document(*boundary) + " "] = "the permissions boundary of " + user.name();  // unlike the same text as a policy
  } else if (!user.boundary().empty()) {
    out[user.boundary()] = "the permissions boundary of " + user.name();
  }
  return out;
}

// As principals and conditions see the user, also a disabled one.
Identity person_of(const TenantData& data, const std::string& name) {
  const User& user = *data.users.find(name);
  Identity who;
  who.tenant = data.tenant.name();
  who.id = user.id();
  who.arn = make_arn(who.tenant, "user", user.path(), user.name());
  who.stored_principals = stored_arns(who.tenant, user);
  for (const Tag& tag : user.tags()) who.tags.emplace_back(to_lower(tag.key()), tag.value());
  return who;
}

// A policy that denies everything to each person whom the statement denies anything, in any request.
Result<PolicyPtr> widened_denial(const boost::json::object& statement) {
  boost::json::object wide{{"Effect", "Deny"}, {"Action", "*"}, {"Resource", "*"}};
  policy::Kind kind = policy::Kind::identity;
  for (const char* const element : {"Principal", "NotPrincipal"}) {
    if (!statement.contains(element)) continue;
    wide[element] = statement.at(element);
    kind = policy::Kind::resource;
  }
  boost::json::object personal;
  const boost::json::value* const conditions = statement.if_contains("Condition");
  for (const auto& test : conditions != nullptr && conditions->is_object() ? conditions->get_object() : boost::json::object()) {
    if (!test.value().is_object()) continue;
    boost::json::object kept;
    for (const auto& keyed : test.value().get_object()) {
      const std::string key = to_lower(keyed.key());
      if (key == "aws:username" || key == "aws:userid" || key == "aws:principalarn" || key.starts_with("aws:principaltag/"))
        kept[keyed.key()] = keyed.value();
    }
    if (!kept.empty()) personal[test.key()] = std::move(kept);
  }
  if (!personal.empty()) wide["Condition"] = std::move(personal);
  return policy::parse(boost::json::serialize(boost::json::object{{"Version", "2012-10-17"}, {"Statement", wide}}), kind);
}

// Whether a statement with variables reads a fact in which the two differ. What it denies then depends on the request.
bool has_personal_variable(const boost::json::value& statement, const Identity& one, const Identity& other) {
  const std::string text = to_lower(boost::json::serialize(statement));
  if (text.find("${") == std::string::npos) return false;
  for (std::size_t at = text.find("aws:"); at != std::string::npos; at = text.find("aws:", at + 1)) {
    const std::string key(trim(std::string_view(text).substr(at, text.find_first_of("},\"", at) - at)));
    if (CallerFacts(one, 0).find(key) != CallerFacts(other, 0).find(key)) return true;
  }
  return false;
}

// True also if that cannot be decided.
bool spares_bound_user(const boost::json::value& statement, const Identity& former, const Identity& bound) {
  if (!statement.is_object() || !statement.get_object().contains("Effect")) return true;
  if (statement.at("Effect") == "Allow") return false;
  const auto wide = widened_denial(statement.get_object());
  if (!wide || has_personal_variable(statement, former, bound)) return true;
  const auto denies = [&](const Identity& who) {
    const policy::Caller caller = caller_of(who);
    const CallerFacts facts(who, 0);
    return (*wide)->evaluate({"s3:GetObject", "arn:aws:s3:::any", caller, facts}) == policy::Answer::deny;
  };
  return denies(former) && !denies(bound);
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
  const Identity one = person_of(data, former), other = person_of(data, bound);
  const auto spares = [&](const boost::json::value& statement) { return spares_bound_user(statement, one, other); };
  const auto check = [&](const std::string& origin, const std::string& text) -> Result<void> {
    boost::system::error_code damaged;
    const boost::json::value document = boost::json::parse(text, damaged);
    const boost::json::value* const all = document.find_pointer("/Statement", damaged);
    if (all != nullptr && !(all->is_array() ? std::ranges::any_of(all->get_array(), spares) : spares(*all))) return {};
    return Error(Errc::conflict,
                 fmt::format("{0} could end for this person; first make it treat {2} like {1}, or hand over and delete {1}",
                             origin, former, bound));
  };
  for (const auto& [name, text] : bucket_policies) TRY_OK(check("the Deny of the bucket " + name, text));
  for (const auto& [name, role] : data.roles.all()) TRY_OK(check("the Deny of the role " + name, role->trust()));
  for (const auto& [text, origin] : denials_of(data, *data.users.find(former))) {
    if (!text.starts_with("arn:")) TRY_OK(check(origin, text));  // a built-in boundary treats everybody alike
  }
  return {};
}

}  // namespace gabion::gateway::iam::api
