#include "gateway/objects/deny_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/iam/directory.h"
#include "gateway/objects/aside_names.h"
#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

DenyRules::DenyRules(const std::string& bucket, const iam::PolicyPtr& of_bucket, const iam::TenantView& tenant)
    : bucket_(name_in_tenant(bucket)) {
  add_rule(of_bucket, {});
  const auto add_all = [&](const auto& entities) {
    for (const auto& [name, entity] : entities.all()) {
      const iam::IdentityPtr identity = tenant.identity(entity->id());
      if (!identity) continue;
      policy::ListedFacts facts{{"aws:username", identity->name}, {"aws:userid", identity->id}};
      for (const auto& [key, value] : identity->tags) facts.add("aws:principaltag/" + key, value);
      for (const iam::PolicyPtr& policy : identity->policies) add_rule(policy, facts);
      add_rule(identity->boundary, facts);
      add_rule(of_bucket, facts);
    }
  };
  add_all(tenant.data().users);
  add_all(tenant.data().roles);
}

void DenyRules::add_rule(const iam::PolicyPtr& policy, const policy::ListedFacts& facts) {
  if (!policy || !policy->has_deny()) return;
  const auto has_variable = [](const std::string& resource) { return resource.find("${") != std::string::npos; };
  if (std::ranges::count(rules_, policy, &Rule::policy) != 0 && std::ranges::none_of(policy->resources(), has_variable)) return;
  rules_.push_back({policy, facts});
  for (std::string& key : policy->condition_keys()) condition_keys_.insert(std::move(key));
}

bool DenyRules::would_escape(const std::string& from, const std::string& to) const {
  using policy::Extent;
  const auto resource = [this](const std::string& path) {
    const auto former = former_path(path);
    return fmt::format("arn:aws:s3:::{}/{}", bucket_, former ? former->path : path);
  };
  const std::string now = resource(from), then = resource(to);
  return std::ranges::any_of(rules_, [&](const Rule& rule) {
    const auto escapes = [&](Extent extent) { return rule.policy->denies_only(now, then, rule.facts, extent); };
    return now.ends_with('/') ? escapes(Extent::all) || escapes(Extent::any) : escapes(Extent::exactly);
  });
}

}  // namespace gabion::gateway::objects
