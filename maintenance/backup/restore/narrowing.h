// Takes tenants, buckets and destruction orders out of configuration snapshots. Pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "gateway/data/keys/key_records.pb.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

// Empty if the snapshot has no such tenant. The default tenant needs no record.
std::string tenant_id(const Snapshot& snapshot, std::string_view name);
void narrow_to_tenant(Snapshot& snapshot, const std::string& name);

// Removes the orders for whole tenants and buckets that `is_lifted` selects, and revives the keys that went with the tenants.
// Returns those orders.
std::vector<SavedOrder> lift_orders(Snapshot& snapshot, const std::function<bool(const SavedOrder&)>& is_lifted);

// Without the buckets and links that the order has destroyed, and without the accounts of its tenant if `newest` lacks that.
Result<std::string> redact_snapshot(std::string_view snapshot, std::string_view newest, const gateway::data::Destruction& what);

}  // namespace gabion::backup::restore
