// The part of the admin API about a tenant's buckets and objects, for the cluster's operator. It acts as the tenant's root and
// never reads the content of an object. Thread-safe; what it is made from outlives it.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "server/admin/admin_part.h"

namespace gabion::metadata {
class Metadata;
}
namespace gabion::gateway::data {
class Placement;
}
namespace gabion::gateway::iam {
class Accounts;
}
namespace gabion::gateway::objects {
class Layer;
}

namespace gabion::serve {

class BucketsApi final : public AdminPart {
 public:
  struct Needs {
    metadata::Metadata& metadata;
    gateway::iam::Accounts& accounts;
    const gateway::objects::Layer& layer;
    const gateway::data::Placement& placement;
    std::function<std::string()> s3_url;  // without a final slash; empty if it is not known
  };
  explicit BucketsApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;
  // Whether a POST to the path changes nothing.
  static bool only_reads(std::string_view path);

 private:
  const Needs needs_;
};

}  // namespace gabion::serve
