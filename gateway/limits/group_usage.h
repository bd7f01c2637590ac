// GroupUsage is a copy of the usage that one metadata group counts. After the first full read it reads only the buckets that have
// changed. Used by one task at a time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "gateway/limits/subject.h"
#include "metadata/metadata.h"

namespace gabion::gateway::limits {

class GroupUsage {
 public:
  struct Written {
    std::string writer;
    Amount amount;
  };
  using Buckets = std::map<metadata::BucketId, std::vector<Written>>;

  explicit GroupUsage(metadata::GroupId group) : group_(group) {}

  // Afterwards buckets() includes every change that was acknowledged before the call. An error changes nothing.
  task<Result<void>> refresh(Context ctx, metadata::Metadata& metadata);
  const Buckets& buckets() const { return buckets_; }

 private:
  task<Result<Buckets>> read_all(Context ctx, metadata::Metadata& metadata) const;
  // `wanted` is ascending.
  task<Result<Buckets>> read_some(Context ctx, metadata::Metadata& metadata, std::vector<metadata::BucketId> wanted) const;

  metadata::GroupId group_;
  metadata::ChangePosition position_;
  Buckets buckets_;
};

}  // namespace gabion::gateway::limits
