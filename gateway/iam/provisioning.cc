#include "gateway/iam/provisioning.h"

#include "gateway/iam/account_edits.h"
#include "gateway/iam/namesakes.h"

namespace gabion::gateway::iam {
namespace {

// The console gives its new users the same: selfServicePolicy() in web/src/api/iam.ts.
std::string self_service_policy(std::string_view tenant) {
  return fmt::format(
      R"({{"Version":"2012-10-17","Statement":[{{"Effect":"Allow","Action":["iam:ChangePassword","iam:ListAccessKeys",)"
      R"("iam:CreateAccessKey","iam:UpdateAccessKey","iam:DeleteAccessKey","iam:GetAccessKeyLastUsed","iam:ListMFADevices",)"
      R"("iam:EnableMFADevice","iam:DeactivateMFADevice"],)"
      R"("Resource":["arn:aws:iam::{0}:user/{1}","arn:aws:iam::{0}:user/*/{1}"]}},)"
      R"({{"Effect":"Allow","Action":["iam:CreateVirtualMFADevice","iam:DeleteVirtualMFADevice"],)"
      R"("Resource":"arn:aws:iam::{0}:mfa/{1}/*"}}]}})",
      tenant, "${aws:username}");
}

}  // namespace

bool is_directory_user(const Tenant& tenant, const User& user) {
  return tenant.has_ldap() && user.external_id().starts_with(kLdapIdPrefix);
}

Result<void> check_local_password(const Tenant& tenant, const User& user) {
  if (!is_directory_user(tenant, user)) return {};
  return Error(Errc::invalid, fmt::format("The password of {} is kept in the LDAP directory. Change it there.", user.name()));
}

std::string source_of(const User& user) {
  if (user.external_id().empty() && user.has_openid()) return "openid";
  return user.external_id().substr(0, user.external_id().find(':'));
}

std::string_view openid_of(const User& user) {
  return !user.has_openid() && user.external_id().starts_with(kOpenIdPrefix) ? user.external_id() : user.openid().id();
}

std::string user_name_for(std::string_view text) {
  std::string name;
  for (const char& c : text.substr(0, kUserNameMax)) {
    if (check_name({&c, 1}, 1, "")) {
      name += c;
    } else if (!name.ends_with('_')) {
      name += '_';
    }
  }
  return name.empty() || (name == "_" && name != text) ? "user" : name;
}

std::string unused_user_name(const TenantData& data, const std::string& name) {
  std::string unused = name;
  for (int number = 2; count_name_holders(data, unused) != 0; ++number) unused = fmt::format("{:.56}-{}", name, number);
  return unused;
}

const User* find_external_user(const TenantData& data, std::string_view external_id) {
  for (const auto& [name, user] : data.users.all()) {
    if (user->external_id() == external_id || user->openid().id() == external_id) return user.get();
  }
  return nullptr;
}

Result<const User*> provision_user(TenantData& data, const std::string& name, std::string external_id, WallMicros now, Rng& rng) {
  TRY_OK(check_name(name, kUserNameMax, "the name of a user"));
  if (data.users.find(name) != nullptr) return exists_already("user", name);
  if (data.users.size() >= kEntitiesMax) return over_limit("users in a tenant", kEntitiesMax);
  User user;
  user.set_id(make_id("AIDA", rng));
  user.set_name(name);
  user.set_path("/");
  user.set_created_us(now);
  user.set_external_id(std::move(external_id));
  InlinePolicy& policy = *user.add_policies();
  policy.set_name("SelfService");
  policy.set_document(self_service_policy(data.tenant.name()));
  data.users.put(std::move(user));
  return data.users.find(name);
}

}  // namespace gabion::gateway::iam
