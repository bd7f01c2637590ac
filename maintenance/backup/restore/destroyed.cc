#include "maintenance/backup/restore/destroyed.h"

#include <algorithm>

#include "gateway/objects/encryption.pb.h"

namespace gabion::backup::restore {
namespace {

// What came to be after the order was carried out only has the same name.
bool reaches(const SavedOrder& order, const metadata::Bucket& bucket, WallMicros stored_at) {
  const bool is_its = order.tenant() == bucket.owner() && (order.bucket_id() == 0 || order.bucket_id() == bucket.id());
  return is_its && (order.removed_us() == 0 || stored_at <= order.removed_us());
}

}  // namespace

void Destroyed::add(const Snapshot& snapshot) {
  for (const SavedOrder& order : snapshot.orders()) {
    orders_.emplace(Names(order.bucket(), order.object()), order);
    for (const std::string& node : order.nodes()) add_node(order, node);
  }
  for (const SavedKey& key : snapshot.keys()) {
    if (key.destroyed_us() == 0) continue;
    WallMicros& destroyed = keys_[Names(key.tenant(), key.name())];
    destroyed = std::max(destroyed, key.destroyed_us());
  }
}

std::vector<SavedOrder> Destroyed::orders_in(const metadata::Bucket& bucket) const {
  std::vector<SavedOrder> out;
  for (auto at = orders_.upper_bound(Names(bucket.name(), "")); at != orders_.end() && at->first.first == bucket.name(); ++at) {
    if (reaches(at->second, bucket, 0)) out.push_back(at->second);
  }
  return out;
}

void Destroyed::add_node(const SavedOrder& order, const std::string& node) { nodes_.emplace(Names(order.bucket(), node), order); }

bool Destroyed::covers(const metadata::Bucket& bucket) const {
  const auto is_ordered = [&](const std::string& name) {
    const auto [first, last] = orders_.equal_range(Names(name, ""));
    return std::any_of(first, last, [&](const auto& each) { return reaches(each.second, bucket, bucket.created_us()); });
  };
  return is_ordered("") || is_ordered(bucket.name());
}

bool Destroyed::covers(const metadata::Bucket& bucket, const std::string& key, const metadata::Version& version) const {
  // An imported version is older than its arrival.
  const WallMicros stored_at = std::max(version.modified_us(), version.class_since_us());
  const auto is_in = [&](const std::multimap<Names, SavedOrder>& orders, const std::string& name) {
    const auto [first, last] = orders.equal_range(Names(bucket.name(), name));
    return std::any_of(first, last, [&](const auto& each) { return reaches(each.second, bucket, stored_at); });
  };
  if (!orders_.empty() && (is_in(orders_, key) || is_in(nodes_, version.entry().node()))) return true;
  gateway::objects::ObjectEncryption encryption;
  if (keys_.empty() || version.delete_marker() || !encryption.ParseFromString(version.encryption())) return false;
  const auto destroyed = keys_.find(Names(bucket.owner(), encryption.key()));
  return destroyed != keys_.end() && stored_at <= destroyed->second;
}

}  // namespace gabion::backup::restore
