// GroupUsage is a copy of the usage that one metadata group counts. After the first full read it reads only the buckets that have
// changed. Used by one task at a time.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "gateway/limits/subject.h"
#include "metadata/metadata.h"

namespace gabion::gateway::limits {

class Tallies;

class GroupUsage {
 public:
  struct Written {
    std::string writer;
    Amount amount;
    bool dividing = false;  // see BucketUsage
  };
  using Rows = std::vector<Written>;
  using Buckets = std::map<metadata::BucketId, Rows>;

  // `tallies`, unless nullptr, is kept in step with buckets(), and outlives it.
  explicit GroupUsage(metadata::GroupId group, Tallies* tallies = nullptr) : group_(group), tallies_(tallies) {}

  // Afterwards buckets() includes every change that was acknowledged before the call. An error changes nothing.
  // True: everything was read, as it is after a split.
  task<Result<bool>> refresh(Context ctx, metadata::Metadata& metadata);
  const Buckets& buckets() const { return buckets_; }
  // Takes its rows out of the tallies.
  void clear();
  // Reads past the copy. `wanted` is ascending.
  task<Result<Buckets>> read_some(Context ctx, metadata::Metadata& metadata, std::vector<metadata::BucketId> wanted) const;

 private:
  task<Result<Buckets>> read_all(Context ctx, metadata::Metadata& metadata) const;

  void drop(metadata::BucketId bucket);
  void take(Buckets fresh);

  metadata::GroupId group_;
  Tallies* tallies_;
  std::set<metadata::BucketId> dividing_;  // their rows change without being reported
  metadata::ChangePosition position_;
  Buckets buckets_;
};

}  // namespace gabion::gateway::limits
