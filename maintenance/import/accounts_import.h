// Creates or updates one policy, group or user of another server in a tenant. They have the path /imported/, and an entity with
// another path is never taken over: already_exists. A repeated import replaces policies, groups and state. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "gateway/iam/accounts.h"

namespace gabion::importer {

struct ImportedAccount {
  ImportedAccount() = default;
  std::string name;
  std::string document;               // of a policy
  std::vector<std::string> policies;  // of a group or user: names of imported policies
  std::vector<std::string> groups;    // of a user: names of imported groups
  bool disabled = false;              // of a user or group
};

// `accounts` must outlive the tasks.
task<Result<void>> import_policy(gateway::iam::Accounts& accounts, Context ctx, gateway::iam::Actor actor,
                                 ImportedAccount policy);
task<Result<void>> import_group(gateway::iam::Accounts& accounts, Context ctx, gateway::iam::Actor actor, ImportedAccount group);
task<Result<void>> import_user(gateway::iam::Accounts& accounts, Context ctx, gateway::iam::Actor actor, ImportedAccount user);

}  // namespace gabion::importer
