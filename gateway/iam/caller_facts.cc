#include "gateway/iam/caller_facts.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::iam {
namespace {

constexpr WallMicros kSecond = 1'000'000;
constexpr std::string_view kPrincipalTag = "aws:principaltag/";

policy::Values one(std::string_view value) {
  policy::Values out;
  out.emplace_back(value);
  return out;
}

std::string_view type_of(const Identity& who) {
  switch (who.kind) {
    case Identity::Kind::root: return "Account";
    case Identity::Kind::role: return "AssumedRole";
    case Identity::Kind::federated: return "FederatedUser";
    case Identity::Kind::user:
    case Identity::Kind::service: break;
  }
  return "User";
}

// Of a role's session it is the role's.
std::string_view arn_of(const Identity& who) {
  const auto is_role = [](const std::string& arn) { return arn.find(":role/") != std::string::npos; };
  const auto role = std::find_if(who.principals.begin(), who.principals.end(), is_role);
  return who.kind == Identity::Kind::role && role != who.principals.end() ? *role : who.arn;
}

// Long-lived credentials say nothing of a second factor, which "BoolIfExists" is for.
policy::Values second_factor(const Identity& who, std::string_view access_key) {
  const bool temporary = who.kind == Identity::Kind::role || access_key.starts_with(kTemporaryKeyPrefix);
  if (!who.mfa_us && !temporary) return {};
  return one(who.mfa_us ? "true" : "false");
}

// A root's is its account. Policies may also have the tenant's id, which is what ${aws:userid} stands for.
policy::Values user_id(const Identity& who) {
  policy::Values values = one(who.id);
  if (who.kind == Identity::Kind::root && who.id != who.tenant) values.push_back(who.tenant);
  return values;
}

policy::Values values_of(const std::vector<std::pair<std::string, std::string>>& pairs, std::string_view key) {
  policy::Values values;
  for (const auto& [name, value] : pairs) {
    if (name == key) values.push_back(value);
  }
  return values;
}

}  // namespace

policy::Values find_caller_fact(const Identity& who, std::string_view access_key, std::string_view key, WallMicros now) {
  if (key == "aws:userid") return user_id(who);
  if (key == "aws:principalarn") return one(arn_of(who));
  if (key == "aws:principalaccount") return one(who.tenant);
  if (key == "aws:principaltype") return one(type_of(who));
  if (key == "aws:multifactorauthpresent") return second_factor(who, access_key);
  if (key == "aws:multifactorauthage" && who.mfa_us) return one(std::to_string((now - std::min(now, *who.mfa_us)) / kSecond));
  if (key == "aws:tokenissuetime" && who.issued_us) return one(iso_date(*who.issued_us));
  if (key.starts_with(kPrincipalTag)) return values_of(who.tags, key.substr(kPrincipalTag.size()));
  // A narrowed key has a name of its own, and is its user's nevertheless.
  const bool is_user = who.kind == Identity::Kind::user || who.kind == Identity::Kind::service;
  if (key == "aws:username" && is_user) return one(std::string_view(who.arn).substr(who.arn.rfind('/') + 1));
  return values_of(who.web_facts, key);
}

}  // namespace gabion::gateway::iam
