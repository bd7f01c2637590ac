#include "gateway/objects/acl_users.h"

#include <algorithm>
#include <map>
#include <string>

#include "gateway/iam/directory.h"
#include "gateway/iam/namesakes.h"

namespace gabion::gateway::objects {
namespace {

// Empty if the entry needs none. Keystone's clients write the id of their own tenant for its name.
std::string record_of_named_user(const iam::Directory& directory, std::string_view own_tenant, std::string_view entry,
                                 bool is_granted) {
  if (entry.starts_with("AUTH_")) entry.remove_prefix(5);
  const std::size_t colon = entry.find(':');
  if (colon == std::string_view::npos) return {};
  const iam::TenantPtr own = directory.tenant(own_tenant);
  const std::string_view account = entry.substr(0, colon);
  const iam::TenantPtr tenant = own && own->data().tenant.id() == account ? own : directory.tenant(account);
  if (!tenant) return {};
  const std::string_view name = entry.substr(colon + 1);
  const iam::User* const user = tenant->data().users.find(name);
  const std::uint32_t namesakes = iam::namesakes_of(tenant->data(), name);
  // Without a record, an entry means the first user of the name.
  if (namesakes == 0 ? user == nullptr : !is_granted) return {};
  Creator named;
  named.set_kind(Creator::IAM);
  named.set_tenant(tenant->name());
  if (user != nullptr) {
    named.set_id(user->id());
  } else {
    named.set_namesakes(namesakes);
  }
  return named.SerializeAsString();
}

}  // namespace

void note_acl_users(const iam::Directory& directory, std::string_view tenant, const std::vector<std::string_view>& entries,
                    const std::vector<std::string_view>& granted, google::protobuf::RepeatedPtrField<metadata::Pair>& records) {
  const auto is_of_acl = [](const metadata::Pair& record) { return record.name().starts_with(kAclUserPrefix); };
  std::map<std::string, std::string> kept;
  for (const std::string_view entry : entries) {
    const std::string name = std::string(kAclUserPrefix).append(entry);
    const auto old = std::ranges::find(records, name, &metadata::Pair::name);
    const bool is_granted = std::ranges::count(granted, entry) != 0;
    std::string record = record_of_named_user(directory, tenant, entry, is_granted);
    if (old != records.end() && (record.empty() || !is_granted)) record = old->value();
    if (!record.empty()) kept.emplace(name, std::move(record));
  }
  records.erase(std::remove_if(records.begin(), records.end(), is_of_acl), records.end());
  for (const auto& [name, value] : kept) {
    metadata::Pair& record = *records.Add();
    record.set_name(name);
    record.set_value(value);
  }
}

}  // namespace gabion::gateway::objects
