// SavedAccounts finds and names the account records of a snapshot, which must outlive it. Immutable.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "gateway/iam/accounts.pb.h"
#include "gateway/iam/record_names.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

class SavedAccounts {
 public:
  explicit SavedAccounts(const Snapshot& snapshot);

  // The value of a record; nullptr: there is none.
  const std::string* find(std::string_view key) const;
  // "the user acme/ann", or "the tenant acme".
  std::string label(std::string_view kind, std::string_view tenant_id, std::string_view name) const;
  // The same for the id of a user or group. Empty: there is none.
  std::string label_of_id(const std::string& id) const;

 private:
  std::map<std::string_view, const std::string*> values_;
  std::map<std::string, gateway::iam::RecordName> by_id_;
};

}  // namespace gabion::backup::restore
