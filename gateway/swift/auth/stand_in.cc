#include "gateway/swift/auth/stand_in.h"

#include <fmt/format.h>

#include "gateway/iam/builtin_policies.h"

namespace gabion::gateway::swift {

iam::IdentityPtr make_stand_in(const iam::Directory& directory, std::string_view tenant, std::string_view name,
                               StandInRights rights) {
  static const iam::PolicyPtr kFull = iam::parsed_builtin("arn:aws:iam::aws:policy/AmazonS3FullAccess");
  static const iam::PolicyPtr kRead = iam::parsed_builtin("arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess");
  const iam::TenantPtr view = directory.tenant(tenant);
  if (!view || view->data().tenant.suspended()) return nullptr;
  auto identity = std::make_shared<iam::Identity>();
  identity->kind = iam::Identity::Kind::federated;
  identity->tenant = tenant;
  identity->account = view->data().tenant.id();
  identity->id = name;
  identity->name = name;
  identity->arn = fmt::format("arn:aws:sts::{}:federated-user/{}", tenant, name);
  identity->principals = {identity->arn};
  if (rights != StandInRights::none) identity->policies = {rights == StandInRights::read ? kRead : kFull};
  identity->operates = rights == StandInRights::reseller;
  return identity;
}

}  // namespace gabion::gateway::swift
