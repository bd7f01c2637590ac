#include "gateway/iam_api/policy_answers.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"
#include "gateway/iam_api/answers.h"

namespace gabion::gateway::iam::api {
namespace {

template <class T>
void count_uses(const Named<T>& entities, PolicyUses& uses) {
  for (const auto& [name, entity] : entities.all()) {
    for (const std::string& arn : entity->attached()) ++uses.attached[arn];
    if constexpr (!std::is_same_v<T, Group>) {
      if (!entity->boundary().empty()) ++uses.boundaries[entity->boundary()];
    }
  }
}

// One that every tenant has, in the form of the tenant's own.
ListedPolicy from_builtin(const BuiltinPolicy& builtin) {
  ListedPolicy out;
  out.arn = std::string(kBuiltinPrefix).append(builtin.name);
  out.policy.set_id("ANPA" + std::string(builtin.name));
  out.policy.set_name(std::string(builtin.name));
  out.policy.set_path("/");
  out.policy.set_description(std::string(builtin.description));
  out.policy.set_current(1);
  PolicyVersion& version = *out.policy.add_versions();
  version.set_number(1);
  version.set_document(std::string(builtin.document));
  return out;
}

}  // namespace

PolicyUses::PolicyUses(const TenantData& data) {
  count_uses(data.users, *this);
  count_uses(data.groups, *this);
  count_uses(data.roles, *this);
}

std::string ListedPolicy::place() const { return (arn.starts_with(kBuiltinPrefix) ? "0" : "1") + to_lower(policy.name()); }

std::string policy_arn(const TenantView& tenant, const ManagedPolicy& policy) {
  return make_arn(tenant.name(), "policy", policy.path(), policy.name());
}

std::vector<ListedPolicy> list_policies_of(const TenantView& tenant, std::string_view scope) {
  std::vector<ListedPolicy> out;
  if (scope != "Local") {
    for (const BuiltinPolicy& builtin : builtin_policies()) out.push_back(from_builtin(builtin));
  }
  if (scope == "AWS") return out;
  for (const auto& [name, policy] : tenant.data().policies.all()) out.push_back({policy_arn(tenant, *policy), *policy});
  return out;
}

ApiResult<ListedPolicy> find_listed(const TenantView& tenant, const std::string& arn) {
  if (const BuiltinPolicy* builtin = find_builtin(arn)) return from_builtin(*builtin);
  const ManagedPolicy* const own = find_policy(tenant.data(), arn);
  if (own == nullptr) return ApiError(kNoSuchEntity, fmt::format("Policy {} was not found.", arn));
  return ListedPolicy{arn, *own};
}

void write_policy_fields(s3::XmlWriter& out, const ListedPolicy& listed, PolicyUses& uses) {
  const ManagedPolicy& policy = listed.policy;
  out.text("PolicyName", policy.name());
  out.text("PolicyId", policy.id());
  out.text("Arn", listed.arn);
  out.text("Path", policy.path());
  out.text("DefaultVersionId", fmt::format("v{}", policy.current()));
  out.number("AttachmentCount", uses.attached[listed.arn]);
  out.number("PermissionsBoundaryUsageCount", uses.boundaries[listed.arn]);
  out.boolean("IsAttachable", true);
  if (!policy.description().empty()) out.text("Description", policy.description());
  out.date("CreateDate", policy.created_us());
  out.date("UpdateDate", std::max(policy.created_us(), policy.updated_us()));
  write_tags(out, policy.tags());
}

void write_version(s3::XmlWriter& out, std::string_view tag, const ManagedPolicy& policy, const PolicyVersion& version,
                   Document document) {
  out.open(tag);
  if (document == Document::written) write_document(out, "Document", version.document());
  out.text("VersionId", fmt::format("v{}", version.number()));
  out.boolean("IsDefaultVersion", version.number() == policy.current());
  out.date("CreateDate", version.created_us());
  out.close(tag);
}

}  // namespace gabion::gateway::iam::api
