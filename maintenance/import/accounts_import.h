// Creates or updates one policy, group, user or key of another server in a tenant. They have the path /imported/, and an entity
// with another path is never taken over: already_exists. A repeated import replaces the imported policies, groups and state,
// unless they were changed here. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "gateway/iam/accounts.h"
#include "metadata/record_follower.h"

namespace gabion::importer {

struct ImportedAccount {
  ImportedAccount() = default;
  std::string type;  // policy, group, user or key
  std::string name;
  std::string document;                   // of a policy or key
  std::vector<std::string> policies;      // of a group or user: names of imported policies
  std::vector<std::string> groups;        // of a user: names of imported groups
  std::string user, secret, description;  // of a key
  bool disabled = false;
};

// Gives a note for the operator if the account was changed here since its last import.
task<Result<std::string>> import_account(gateway::iam::Accounts& accounts, metadata::RecordFollower& records, Context ctx,
                                         gateway::iam::Actor actor, ImportedAccount account);

}  // namespace gabion::importer
