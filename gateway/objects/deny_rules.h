// DenyRules has the policies with a Deny that can apply to a bucket: its own, and those of its tenant's users and roles. A rewind
// or a restore asks it before it gives data an earlier path. Immutable.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "gateway/iam/identity.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam {
class TenantView;
}

namespace gabion::gateway::objects {

class DenyRules {
 public:
  DenyRules() = default;
  // `bucket` is the stored name. `of_bucket` may be nullptr.
  DenyRules(const std::string& bucket, const iam::PolicyPtr& of_bucket, const iam::TenantView& tenant);

  bool empty() const { return rules_.empty(); }
  bool depends_on(const std::string& condition_key) const { return condition_keys_.contains(condition_key); }
  // Whether a Deny covers the file, or something in the folder, at the first path and not at the second.
  bool would_escape(const std::string& from, const std::string& to) const;

 private:
  struct Rule {
    iam::PolicyPtr policy;
    policy::ListedFacts facts;
  };

  void add_rule(const iam::PolicyPtr& policy, const policy::ListedFacts& facts);

  std::string bucket_;
  std::vector<Rule> rules_;
  std::set<std::string> condition_keys_;
};

}  // namespace gabion::gateway::objects
