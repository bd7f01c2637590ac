#include "gateway/iam/stand_in.h"

#include <fmt/format.h>

#include "gateway/iam/builtin_policies.h"

namespace gabion::gateway::iam {
namespace {

PolicyPtr stand_in_policy(StandInRights rights) {
  return parsed_builtin(rights == StandInRights::read ? "arn:aws:iam::aws:policy/AmazonS3ReadOnlyAccess"
                                                      : "arn:aws:iam::aws:policy/AmazonS3FullAccess");
}

}  // namespace

IdentityPtr make_stand_in(const Directory& directory, std::string_view tenant, std::string_view name, StandInRights rights) {
  const TenantPtr view = directory.tenant(tenant);
  if (!view || is_suspended(view->data().tenant)) return nullptr;
  auto identity = std::make_shared<Identity>();
  identity->kind = Identity::Kind::federated;
  identity->tenant = tenant;
  identity->account = view->data().tenant.id();
  identity->id = name;
  identity->name = name;
  identity->arn = fmt::format("arn:aws:sts::{}:federated-user/{}", tenant, name);
  identity->principals = {identity->arn};
  if (rights != StandInRights::none) identity->policies = {stand_in_policy(rights)};
  identity->operates = rights == StandInRights::reseller;
  return identity;
}

StandInRights account_rights(const Identity& stand_in) {
  if (stand_in.policies.empty()) return StandInRights::none;
  return stand_in.policies.front() == stand_in_policy(StandInRights::full) ? StandInRights::full : StandInRights::read;
}

}  // namespace gabion::gateway::iam
