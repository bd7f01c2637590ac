// Tallies sums up the usage of buckets for every tenant, user and bucket name. A change costs as much as the buckets that have
// changed. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <vector>

#include "gateway/limits/group_usage.h"
#include "gateway/limits/subject.h"
#include "metadata/metadata.h"

namespace gabion::gateway::limits {

class Tallies {
 public:
  struct Tally {
    Amount amount;
    std::int64_t dividing = 0;                           // rows that count too much while a split is trimmed
    std::map<metadata::BucketId, std::int64_t> buckets;  // that contribute, with the number of their contributions
  };

  // `changes` that are not `known` are the whole directory.
  void follow(const metadata::DirectoryChanges& changes);
  // `rows` must stay in place until they are removed.
  void add(metadata::GroupId group, metadata::BucketId bucket, const GroupUsage::Rows& rows);
  void remove(metadata::GroupId group, metadata::BucketId bucket);

  const Tally& of(const Subject& subject) const;
  // Adds the groups whose rows of the bucket are counted.
  void add_holders(metadata::BucketId bucket, std::set<metadata::GroupId>& groups) const;

 private:
  struct Record {
    std::string owner, subject, maker;
  };
  struct Counted {
    std::optional<Record> record;  // absent: the bucket is deleted, or not known yet
    std::map<metadata::GroupId, const GroupUsage::Rows*> rows;
  };
  void set_record(metadata::BucketId bucket, std::optional<Record> record);
  // `sign` is 1 or -1.
  void count_record(metadata::BucketId bucket, const Counted& counted, int sign);
  void count_rows(metadata::BucketId bucket, const Counted& counted, const GroupUsage::Rows& rows, int sign);
  void count(Subject::Kind kind, const std::string& id, metadata::BucketId bucket, const GroupUsage::Written& what, int sign);

  std::unordered_map<std::string, metadata::BucketId> ids_;  // by the name in the metadata
  std::unordered_map<metadata::BucketId, Counted> buckets_;
  std::array<std::unordered_map<std::string, Tally>, 3> tallies_;  // by Subject::Kind and Subject::id
};

}  // namespace gabion::gateway::limits
