// Rehearsal is a request that is only authorized, for the policy tester. It has the condition keys that the tester was given, and
// collects what the authorization finds. For one task.
#pragma once

#include <algorithm>
#include <set>
#include <string>

#include "gateway/policy/decide.h"

namespace gabion::gateway::policy {

class Rehearsal final : public Facts {
 public:
  Values find(std::string_view key) const override {
    constexpr std::string_view kOfClient[] = {"aws:multifactorauth",
                                              "aws:referer",
                                              "aws:requesttag",
                                              "aws:securetransport",
                                              "aws:sourceip",
                                              "aws:tagkeys",
                                              "aws:tokenissuetime",
                                              "aws:useragent",
                                              "iam:policyarn",
                                              "s3:",
                                              "sts:"};
    Values values = given.find(key);
    const bool is_of_client = std::ranges::any_of(kOfClient, [key](std::string_view start) { return key.starts_with(start); }) &&
                              !key.starts_with("s3:existingobjecttag/") && key != "s3:resourceaccount";
    if (values.empty() && is_of_client) missing.emplace(key);
    return values;
  }

  std::string action, resource;
  ListedFacts given;

  mutable std::set<std::string> missing;            // keys that a policy has read, that depend on the client, and were not given
  Decision refusal = Decision::no_resource_policy;  // the cause of the last denial. Another tenant's bucket does not tell it
};

}  // namespace gabion::gateway::policy
