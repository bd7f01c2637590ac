// The accounts of an export, in the order in which they depend on each other.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cctype>
#include <set>
#include <utility>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "maintenance/import/minio/iam_export.h"
#include "maintenance/import/minio/policy.h"

namespace gabion::minio {
namespace {

using Names = std::set<std::string, std::less<>>;

// A service account with other claims was made by a session of LDAP, OpenID Connect or a client certificate.
constexpr std::string_view kOwnClaims[] = {"accessKey", "parent", "sa-policy", "sessionPolicy", "sessionPolicy-extracted", "exp"};
constexpr std::string_view kRootPolicy = "minio-root";
constexpr std::string_view kAllOfS3 = R"({"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}})";

const boost::json::value& member(const boost::json::value& object, std::string_view name) {
  static const boost::json::value none;
  const boost::json::value* const found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found != nullptr ? *found : none;
}

std::string text_member(const boost::json::value& object, std::string_view name) {
  const boost::json::value& value = member(object, name);
  return value.is_string() ? std::string(value.get_string()) : std::string();
}

bool is_off(const boost::json::value& account) {
  const std::string status = text_member(account, "status");
  return status != "enabled" && status != "on";
}

bool has_only_own_claims(const boost::json::value& account) {
  const boost::json::value& claims = member(account, "claims");
  const auto is_own = [](const auto& claim) { return std::ranges::count(kOwnClaims, std::string_view(claim.key())) != 0; };
  return claims.is_object() && std::ranges::all_of(claims.get_object(), is_own);
}

boost::json::object account_of(std::string_view type, std::string_view name) {
  boost::json::object account;
  account["type"] = type;
  account["name"] = name;
  return account;
}

boost::json::array list_of_names(const Names& names) {
  boost::json::array list;
  for (const std::string& name : names) list.emplace_back(name);
  return list;
}

class Carrier {
 public:
  Carrier(const IamExport& files, const Source& source, WallMicros now, const PutAccount& put)
      : files_(files), source_(source), now_(now), put_(put) {}
  Result<AccountsReport> run();

 private:
  // What a user or group has.
  struct Rights {
    Names policies, groups;
    std::string lost_denial;  // the policy or group whose absence would give it more rights
  };

  const boost::json::object& file(std::string_view name) const { return files_.find(name)->second; }
  void note(std::string_view type, std::string_view name, std::string text, bool is_missing) {
    report_.notes.push_back({std::string(type), std::string(name), std::move(text), is_missing});
  }
  Result<bool> put(boost::json::object account);
  std::string name_here(std::string_view type, const std::string& name);
  Names mapped(std::string_view mappings, std::string_view holder) const;
  Rights rights_of(std::string_view mappings, std::string_view holder) const;

  Result<void> put_policy(const std::string& name, const boost::json::value& document, bool is_used);
  Result<void> put_group(const std::string& name, const boost::json::value& group);
  Result<void> put_user(const std::string& name, const boost::json::value& user);
  Result<bool> put_root(const std::string& name);
  Result<WallMicros> expiry_of(const std::string& id, const boost::json::value& account);
  Result<std::string> policy_of_key(const std::string& id, const boost::json::value& account);
  Result<void> put_service_account(const std::string& id, const boost::json::value& account);

  const IamExport& files_;
  const Source& source_;
  const WallMicros now_;
  const PutAccount& put_;
  AccountsReport report_;
  std::map<std::string, std::string> policies_;             // their names here
  Names denying_policies_, roots_;                          // they may be missing here
  Names taken_;                                             // "TYPE/NAME" in lower case
  std::map<std::string, Rights, std::less<>> memberships_;  // by user
};

// False: it was refused.
Result<bool> Carrier::put(boost::json::object account) {
  const std::string type = text_member(account, "type"), name = text_member(account, "name");
  const auto done = put_(std::move(account));
  if (!done && done.error().code != Errc::invalid) return done.error();
  if (done) {
    ++report_.imported[type];
  } else {
    note(type, name, done.error().message, true);
  }
  return done.has_value();
}

// IAM allows fewer characters than MinIO, and ignores case. The suffix depends only on the name, so a later export gets the same.
std::string Carrier::name_here(std::string_view type, const std::string& name) {
  std::string plain;
  for (const char c : name) {
    const bool fits =
        std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("+=,.@_-").find(c) != std::string::npos;
    if (fits || !plain.ends_with('_')) plain += fits ? c : '_';
  }
  const bool is_allowed = plain == name && name.size() <= (type == "user" ? 64 : 128);
  if (is_allowed && taken_.insert(to_lower(fmt::format("{}/{}", type, name))).second) return name;
  std::string mapped = fmt::format("{:.55}-{:.8}", plain, hex_encode(as_bytes(sha256(as_bytes(name)))));
  note(
      type, name,
      fmt::format("its name {}, so it is '{}' here{}", is_allowed ? "differs from another only in case" : "is not allowed in IAM",
                  mapped, type == "user" ? ", also as ${aws:username}" : ""),
      false);
  return mapped;
}

Names Carrier::mapped(std::string_view mappings, std::string_view holder) const {
  Names names;
  const boost::json::value* const mapping = file(mappings).if_contains(holder);
  const std::string list = mapping != nullptr ? text_member(*mapping, "policy") : std::string();
  for (const std::string_view name : split(list, ',')) {
    if (!trim(name).empty()) names.emplace(trim(name));
  }
  return names;
}

Carrier::Rights Carrier::rights_of(std::string_view mappings, std::string_view holder) const {
  Rights rights;
  for (const std::string& name : mapped(mappings, holder)) {
    if (policies_.contains(name)) {
      rights.policies.insert(policies_.at(name));
    } else if (denying_policies_.contains(name)) {
      rights.lost_denial = fmt::format("policy '{}'", name);
    }
  }
  return rights;
}

Result<void> Carrier::put_policy(const std::string& name, const boost::json::value& document, bool is_used) {
  const auto policy = translate_policy(document);
  if (!policy || policy->denies) denying_policies_.insert(name);
  if (!policy) {
    note("policy", name, policy.error().message, true);
    return {};
  }
  if (is_used && !policy->non_s3.empty()) {
    note("policy", name,
         fmt::format("of {}, only the actions on accounts apply, through `mc admin` and to the whole tenant",
                     fmt::join(policy->non_s3, ", ")),
         false);
  }
  if (policy->statements.empty()) return {};
  const std::string here = name_here("policy", name);
  boost::json::object account = account_of("policy", here);
  if (policy->denies) denying_policies_.insert(here);
  account["document"] = policy_text(policy->statements);
  TRY(bool is_there, put(account));
  if (is_there) policies_[name] = here;
  // The name may be taken, as after a set-up script has attached `readwrite`.
  const std::string other = here + "-imported";
  if (is_there || file("policies.json").contains(other)) return {};
  account["name"] = other;
  TRY(is_there, put(std::move(account)));
  report_.notes.pop_back();
  if (!is_there) return {};
  policies_[name] = other;
  if (policy->denies) denying_policies_.insert(other);
  note("policy", name, fmt::format("its name is taken, so it is '{}' here", other), false);
  return {};
}

Result<void> Carrier::put_group(const std::string& name, const boost::json::value& group) {
  Rights rights = rights_of("group_mappings.json", name);
  const std::string here = name_here("group", name);
  boost::json::object account = account_of("group", here);
  account["policies"] = list_of_names(rights.policies);
  account["disabled"] = is_off(group);
  TRY(const bool is_there, put(std::move(account)));
  const bool denies = std::ranges::any_of(rights.policies, [this](const auto& it) { return denying_policies_.contains(it); });
  if (!is_there && (denies || is_off(group))) rights.lost_denial = fmt::format("group '{}'", name);
  const boost::json::value& members = member(group, "members");
  if (!members.is_array()) return {};
  for (const boost::json::value& user : members.get_array()) {
    if (!user.is_string()) continue;
    Rights& of_user = memberships_[std::string(user.get_string())];
    if (is_there) of_user.groups.insert(here);
    if (is_there && is_off(group))
      note("user", user.get_string(), fmt::format("the disabled group '{}' locks it out", name), false);
    if (!rights.lost_denial.empty()) of_user.lost_denial = rights.lost_denial;
  }
  return {};
}

Result<void> Carrier::put_user(const std::string& name, const boost::json::value& user) {
  const Rights own = rights_of("user_mappings.json", name);
  const Rights& shared = memberships_[name];
  const std::string& lost = own.lost_denial.empty() ? shared.lost_denial : own.lost_denial;
  const std::string here = name_here("user", name);
  boost::json::object account = account_of("user", here);
  account["policies"] = list_of_names(own.policies);
  account["groups"] = list_of_names(shared.groups);
  account["disabled"] = is_off(user) || !lost.empty();
  TRY(const bool is_there, put(std::move(account)));
  if (!is_there) return {};
  report_.users[name] = here;
  if (!lost.empty()) note("user", name, fmt::format("it is disabled, because the {} restricts it and is missing", lost), true);
  boost::json::object key = account_of("key", name);
  key["user"] = here;
  key["secretKey"] = text_member(user, "secretKey");
  TRY_OK(put(std::move(key)));
  return {};
}

// The export has the service accounts of MinIO's root, but not the root itself.
Result<bool> Carrier::put_root(const std::string& name) {
  if (!roots_.insert(name).second) return report_.users.contains(name);
  if (file("policies.json").contains(kRootPolicy)) return false;
  TRY_OK(put_policy(std::string(kRootPolicy), boost::json::parse(kAllOfS3), true));
  const std::string here = name_here("user", name);
  boost::json::object account = account_of("user", here);
  account["policies"].emplace_array().emplace_back(kRootPolicy);
  TRY(const bool is_there, put(std::move(account)));
  if (!is_there) return false;
  report_.users[name] = here;
  note("user", name, "MinIO's root is a user with all S3 rights here; only its service accounts are imported", false);
  return true;
}

Result<WallMicros> Carrier::expiry_of(const std::string& id, const boost::json::value& account) {
  if (!member(account, "claims").is_null() || !member(account, "expiration").is_null()) {
    return parse_iso_date(text_member(account, "expiration")).value_or(0);
  }
  const auto asked = source_.expiry_of(id);
  if (asked) return *asked;
  if (asked.error().code != Errc::not_found) {
    return asked.error().within("the export lacks its expiry, and the source cannot be asked").as(Errc::invalid);
  }
  note("expiry of key", id, "the export lacks it, and the source is not the MinIO that has it. The key does not expire here",
       true);
  return 0;
}

// Empty: it may do what its parent may. An access key has no expiry here, so the policy denies everything from then on.
Result<std::string> Carrier::policy_of_key(const std::string& id, const boost::json::value& account) {
  TRY(const WallMicros expires, expiry_of(id, account));
  if (expires != 0 && expires <= now_) return Error(Errc::not_found, "it has expired");
  const boost::json::value& given = member(account, "sessionPolicy");
  const boost::json::value& statements = member(given, "Statement");
  const bool inherits = given.is_null() || (given.is_object() && (statements.is_null() || statements == boost::json::array()));
  if (inherits && expires == 0) return std::string();
  TRY(Policy policy, translate_policy(inherits ? boost::json::parse(kAllOfS3) : given));
  if (policy.statements.empty()) return Error(Errc::invalid, "its policy allows no S3 action");
  if (!policy.non_s3.empty()) {
    note("key", id,
         fmt::format("a key with a policy can only read accounts, whatever it has of {}", fmt::join(policy.non_s3, ", ")), false);
  }
  if (expires != 0) policy.statements.push_back(denial_after(expires));
  return policy_text(policy.statements);
}

Result<void> Carrier::put_service_account(const std::string& id, const boost::json::value& account) {
  const std::string parent = text_member(account, "parent");
  const bool is_of_user = file("users.json").contains(parent), lacks_claims = member(account, "claims").is_null();
  // Without claims, MinIO's root looks like an identity of LDAP or OpenID Connect, unless it is the one that the import uses.
  if (lacks_claims ? !is_of_user && parent != source_.access_key : !has_only_own_claims(account)) {
    const std::string_view advice = lacks_claims ? ". If that is MinIO's root, give the remote its key, and repeat this" : "";
    note("key", id, fmt::format("it belongs to '{}' of LDAP or OpenID Connect{}", parent, advice), true);
    return {};
  }
  const auto policy = policy_of_key(id, account);
  if (!policy) {
    note("key", id, policy.error().message, policy.error().code != Errc::not_found);
    return {};
  }
  TRY(const bool has_parent, is_of_user ? Result<bool>(report_.users.contains(parent)) : put_root(parent));
  if (!has_parent) {
    note("key", id, fmt::format("its user '{}' is not imported", parent), true);
    return {};
  }
  boost::json::object key = account_of("key", id);
  key["user"] = report_.users.at(parent);
  key["secretKey"] = text_member(account, "secretKey");
  key["document"] = *policy;
  key["description"] = trim(fmt::format("{} {}", text_member(account, "name"), text_member(account, "description")));
  key["disabled"] = is_off(account);
  TRY_OK(put(std::move(key)));
  return {};
}

Result<AccountsReport> Carrier::run() {
  Names used;
  for (const std::string_view mappings : {"user_mappings.json", "group_mappings.json"}) {
    for (const auto& holder : file(mappings)) used.merge(mapped(mappings, holder.key()));
  }
  for (const auto& it : file("policies.json")) TRY_OK(put_policy(it.key(), it.value(), used.contains(std::string(it.key()))));
  for (const auto& it : file("groups.json")) TRY_OK(put_group(it.key(), it.value()));
  for (const auto& it : file("users.json")) TRY_OK(put_user(it.key(), it.value()));
  for (const auto& it : file("svcaccts.json")) TRY_OK(put_service_account(it.key(), it.value()));
  for (const auto& it : file("group_mappings.json")) {
    if (!file("groups.json").contains(it.key())) note("group", it.key(), "it is a group of LDAP", true);
  }
  for (const auto& it : file("stsuser_mappings.json")) note("user", it.key(), "it signs in through LDAP or OpenID Connect", true);
  return std::move(report_);
}

}  // namespace

Result<AccountsReport> carry_over(const IamExport& files, const Source& source, WallMicros now, const PutAccount& put) {
  return Carrier(files, source, now, put).run();
}

}  // namespace gabion::minio
