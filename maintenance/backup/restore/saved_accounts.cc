#include "maintenance/backup/restore/saved_accounts.h"

#include <fmt/format.h>

namespace gabion::backup::restore {

SavedAccounts::SavedAccounts(const Snapshot& snapshot) {
  for (const metadata::Record& record : snapshot.accounts()) {
    values_[record.key()] = &record.value();
    const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
    gateway::iam::User user;
    gateway::iam::Group group;
    if (name.kind == "user" && user.ParseFromString(record.value())) by_id_[user.id()] = name;
    if (name.kind == "group" && group.ParseFromString(record.value())) by_id_[group.id()] = name;
  }
}

const std::string* SavedAccounts::find(std::string_view key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? nullptr : found->second;
}

std::string SavedAccounts::label(std::string_view kind, std::string_view tenant_id, std::string_view name) const {
  const std::string* const value = find(gateway::iam::tenant_record(tenant_id));
  gateway::iam::Tenant tenant;
  if (value == nullptr || !tenant.ParseFromString(*value)) tenant.set_name(std::string(tenant_id));
  return fmt::format("the {} {}{}{}", kind == "device" ? "MFA device" : kind, tenant.name(), name.empty() ? "" : "/", name);
}

std::string SavedAccounts::label_of_id(const std::string& id) const {
  const auto found = by_id_.find(id);
  return found == by_id_.end() ? std::string() : label(found->second.kind, found->second.tenant, found->second.name);
}

}  // namespace gabion::backup::restore
