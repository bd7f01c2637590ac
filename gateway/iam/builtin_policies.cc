#include "gateway/iam/builtin_policies.h"

#include <algorithm>
#include <array>

#include "common/check.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::array kPolicies = {
    BuiltinPolicy{"AdministratorAccess", "Everything in the tenant.",
                  R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"*","Resource":"*"}]})"},
    BuiltinPolicy{"AmazonS3FullAccess", "All buckets and disks, including people's homes.",
                  R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"s3:*","Resource":"*"}]})"},
    BuiltinPolicy{"AmazonS3ReadOnlyAccess", "Reading all buckets and disks, including people's homes.",
                  R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":["s3:Get*","s3:List*"],"Resource":"*"}]})"},
    BuiltinPolicy{"IAMFullAccess", "All users, groups, roles and policies.",
                  R"({"Version":"2012-10-17","Statement":[{"Effect":"Allow","Action":"iam:*","Resource":"*"}]})"},
    BuiltinPolicy{"IAMReadOnlyAccess", "Reading users, roles and policies.",
                  R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":["iam:Get*","iam:List*"],"Resource":"*"}})"},
};

std::array<PolicyPtr, kPolicies.size()> parse_all() {
  std::array<PolicyPtr, kPolicies.size()> parsed;
  for (std::size_t i = 0; i < kPolicies.size(); ++i) {
    auto policy = policy::parse(kPolicies[i].document, policy::Kind::identity);
    GABION_CHECK(policy.has_value(), "the policies that every tenant has can be parsed");
    parsed[i] = *std::move(policy);
  }
  return parsed;
}

}  // namespace

std::span<const BuiltinPolicy> builtin_policies() { return kPolicies; }

const BuiltinPolicy* find_builtin(std::string_view arn) {
  if (!arn.starts_with(kBuiltinPrefix)) return nullptr;
  const std::string_view name = arn.substr(kBuiltinPrefix.size());
  const auto found = std::find_if(kPolicies.begin(), kPolicies.end(), [&](const auto& policy) { return policy.name == name; });
  return found == kPolicies.end() ? nullptr : &*found;
}

PolicyPtr parsed_builtin(std::string_view arn) {
  static const auto parsed = parse_all();
  const BuiltinPolicy* const policy = find_builtin(arn);
  return policy == nullptr ? nullptr : parsed[static_cast<std::size_t>(policy - kPolicies.data())];
}

}  // namespace gabion::gateway::iam
