#include "gateway/limits/tallies.h"

#include <utility>

namespace gabion::gateway::limits {

void Tallies::follow(const metadata::DirectoryChanges& changes) {
  if (!changes.known) {
    for (const auto& [name, bucket] : std::exchange(ids_, {})) set_record(bucket, std::nullopt);
  }
  for (const std::string& name : changes.removed) {
    if (const auto gone = ids_.extract(name)) set_record(gone.mapped(), std::nullopt);
  }
  for (const metadata::Bucket& bucket : changes.changed) {
    const metadata::BucketId before = std::exchange(ids_.try_emplace(bucket.name(), bucket.id()).first->second, bucket.id());
    if (before != bucket.id()) set_record(before, std::nullopt);
    set_record(bucket.id(), Record{bucket.owner(), bucket_name(bucket.owner(), bucket.name()), bucket.maker()});
  }
}

void Tallies::set_record(metadata::BucketId bucket, std::optional<Record> record) {
  Counted& counted = buckets_[bucket];
  count_record(bucket, counted, -1);
  counted.record = std::move(record);
  count_record(bucket, counted, 1);
  if (!counted.record && counted.rows.empty()) buckets_.erase(bucket);
}

void Tallies::add(metadata::GroupId group, metadata::BucketId bucket, const GroupUsage::Rows& rows) {
  Counted& counted = buckets_[bucket];
  counted.rows[group] = &rows;
  count_rows(bucket, counted, rows, 1);
}

void Tallies::remove(metadata::GroupId group, metadata::BucketId bucket) {
  Counted& counted = buckets_.at(bucket);
  count_rows(bucket, counted, *counted.rows.at(group), -1);
  counted.rows.erase(group);
  if (!counted.record && counted.rows.empty()) buckets_.erase(bucket);
}

void Tallies::count_record(metadata::BucketId bucket, const Counted& counted, int sign) {
  for (const auto& [group, rows] : counted.rows) count_rows(bucket, counted, *rows, sign);
  if (!counted.record) return;
  const GroupUsage::Written one_bucket{{}, Amount{0, 0, 1}, false};
  count(Subject::Kind::tenant, counted.record->owner, bucket, one_bucket, sign);
  count(Subject::Kind::user, counted.record->maker, bucket, one_bucket, sign);
  count(Subject::Kind::bucket, counted.record->subject, bucket, GroupUsage::Written(), sign);
}

// What is stored counts for the owner of the bucket, which may not be the writer's tenant.
void Tallies::count_rows(metadata::BucketId bucket, const Counted& counted, const GroupUsage::Rows& rows, int sign) {
  for (const GroupUsage::Written& row : rows) {
    count(Subject::Kind::user, row.writer, bucket, row, sign);
    if (!counted.record) continue;
    count(Subject::Kind::tenant, counted.record->owner, bucket, row, sign);
    count(Subject::Kind::bucket, counted.record->subject, bucket, row, sign);
  }
}

void Tallies::count(Subject::Kind kind, const std::string& id, metadata::BucketId bucket, const GroupUsage::Written& what,
                    int sign) {
  if (id.empty()) return;
  auto& all = tallies_.at(static_cast<std::size_t>(kind));
  Tally& tally = all[id];
  if (sign > 0)
    tally.amount += what.amount;
  else
    tally.amount -= what.amount;
  if (what.dividing) tally.dividing += sign;
  tally.buckets[bucket] += sign;
  if (tally.buckets[bucket] == 0) tally.buckets.erase(bucket);
  if (tally.buckets.empty()) all.erase(id);
}

const Tallies::Tally& Tallies::of(const Subject& subject) const {
  static const Tally nothing;
  const auto& all = tallies_.at(static_cast<std::size_t>(subject.kind));
  const auto found = all.find(subject.id);
  return found == all.end() ? nothing : found->second;
}

void Tallies::add_holders(metadata::BucketId bucket, std::set<metadata::GroupId>& groups) const {
  const auto found = buckets_.find(bucket);
  if (found == buckets_.end()) return;
  for (const auto& [group, rows] : found->second.rows) groups.insert(group);
}

}  // namespace gabion::gateway::limits
