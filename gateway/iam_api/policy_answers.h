// How managed policies look in answers: those of the tenant, and the ones that all tenants have.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

// How often policies are attached, and how often they are boundaries, by ARN.
struct PolicyUses {
  explicit PolicyUses(const TenantData& data);
  std::map<std::string, std::uint64_t> attached, boundaries;
};

struct ListedPolicy {
  std::string arn;
  ManagedPolicy policy;
  // For pages: ascending in the order of list_policies_of(). A tenant's policy may have the name of a built-in one.
  std::string place() const;
};

std::string policy_arn(const TenantView& tenant, const ManagedPolicy& policy);
// `scope`: "AWS" for those that all tenants have, "Local" for the tenant's own; both otherwise. In the order of names, the former
// first.
std::vector<ListedPolicy> list_policies_of(const TenantView& tenant, std::string_view scope);
ApiResult<ListedPolicy> find_listed(const TenantView& tenant, const std::string& arn);

// Everything inside the policy's element.
void write_policy_fields(s3::XmlWriter& out, const ListedPolicy& listed, PolicyUses& uses);
enum class Document { written, left_out };
void write_version(s3::XmlWriter& out, std::string_view tag, const ManagedPolicy& policy, const PolicyVersion& version,
                   Document document);

}  // namespace gabion::gateway::iam::api
