#include "maintenance/backup/restore/narrowing.h"

#include <algorithm>
#include <set>

#include "common/clock.h"
#include "gateway/favorites/favorites.pb.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/iam/record_names.h"
#include "gateway/links/link.pb.h"
#include "maintenance/backup/restore/snapshot.h"

namespace gabion::backup::restore {
namespace {

template <class Items, class Predicate>
void drop_items(Items* items, Predicate is_dropped) {
  items->erase(std::remove_if(items->begin(), items->end(), is_dropped), items->end());
}

template <class Predicate>
void drop_buckets(Snapshot& snapshot, Predicate is_dropped) {
  drop_items(snapshot.mutable_buckets(), is_dropped);
  std::set<std::uint64_t> left;
  for (const metadata::Bucket& bucket : snapshot.buckets()) left.insert(bucket.id());
  drop_items(snapshot.mutable_links(), [&left](const std::string& saved) {
    gateway::links::Record link;
    return link.ParseFromString(saved) && !left.contains(link.bucket());
  });
  drop_items(snapshot.mutable_favorites(), [&left](const std::string& saved) {
    gateway::favorites::Record record;
    return record.ParseFromString(saved) && !left.contains(record.bucket());
  });
}

bool belongs_to(const metadata::Record& record, std::string_view id) {
  const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
  return name.kind != "gone" && name.tenant == id;
}

}  // namespace

std::string tenant_id(const Snapshot& snapshot, std::string_view name) {
  if (name == gateway::iam::kDefaultTenant) return std::string(name);
  for (const metadata::Record& record : snapshot.accounts()) {
    gateway::iam::Tenant tenant;
    if (gateway::iam::parse_record_name(record.key()).kind != "tenant" || !tenant.ParseFromString(record.value())) continue;
    if (tenant.name() == name) return tenant.id();
  }
  return {};
}

void narrow_to_tenant(Snapshot& snapshot, const std::string& name) {
  const std::string id = tenant_id(snapshot, name);
  const auto is_other = [&name](const auto& item) { return item.tenant() != name; };
  drop_items(snapshot.mutable_accounts(), [&id](const metadata::Record& record) { return !belongs_to(record, id); });
  drop_items(snapshot.mutable_omissions(), [&id](const Omission& omission) { return omission.tenant_id() != id; });
  drop_items(snapshot.mutable_keys(), is_other);
  drop_items(snapshot.mutable_orders(), is_other);
  drop_items(snapshot.mutable_remotes(), is_other);
  drop_buckets(snapshot, [&name](const metadata::Bucket& bucket) { return bucket.owner() != name; });
}

std::vector<SavedOrder> lift_orders(Snapshot& snapshot, const std::function<bool(const SavedOrder&)>& is_lifted) {
  constexpr WallMicros kUsualDestruction = 3'600'000'000;
  std::vector<SavedOrder> lifted;
  drop_items(snapshot.mutable_orders(), [&](const SavedOrder& order) {
    if (!order.object().empty() || !is_lifted(order)) return false;
    lifted.push_back(order);
    return true;
  });
  for (const SavedOrder& order : lifted) {
    if (!order.bucket().empty()) continue;
    const WallMicros removed = order.removed_us();
    const WallMicros from = order.ordered_us() != 0 ? order.ordered_us() : removed - std::min(removed, kUsualDestruction);
    for (SavedKey& key : *snapshot.mutable_keys()) {
      if (key.tenant() != order.tenant() || key.destroyed_us() == 0 || key.destroyed_us() < from) continue;
      if (removed != 0 && key.destroyed_us() > removed) continue;
      key.set_state(gateway::data::KEY_ENABLED);
      key.clear_destroyed_us();
    }
  }
  return lifted;
}

Result<std::string> redact_snapshot(std::string_view snapshot, std::string_view newest, const gateway::data::Destruction& what) {
  TRY(Snapshot edited, parse_snapshot(snapshot));
  drop_buckets(edited, [&what](const metadata::Bucket& bucket) {
    if (!what.bucket().empty()) return bucket.id() == what.bucket_number();
    return bucket.owner() == what.tenant() && bucket.created_us() <= what.removed_us();
  });
  if (!what.bucket().empty()) return edited.SerializeAsString();
  TRY(const Snapshot latest, parse_snapshot(newest));
  if (tenant_id(latest, what.tenant()).empty()) {
    const std::string id = tenant_id(edited, what.tenant());
    drop_items(edited.mutable_accounts(), [&id](const metadata::Record& record) { return belongs_to(record, id); });
    drop_items(edited.mutable_omissions(), [&id](const Omission& omission) { return !id.empty() && omission.tenant_id() == id; });
    drop_items(edited.mutable_remotes(), [&what](const SavedRemote& remote) { return remote.tenant() == what.tenant(); });
  }
  return edited.SerializeAsString();
}

}  // namespace gabion::backup::restore
