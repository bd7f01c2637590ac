// The part of the admin API about a tenant's buckets and objects, for the cluster's operator. It acts as the tenant's root and
// never reads the content of an object. Thread-safe; what it is made from outlives it.
#pragma once

#include <vector>

#include "server/admin/admin_part.h"
#include "server/admin/operation.h"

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
  };
  explicit BucketsApi(Needs needs) : needs_(needs) {}

  static std::vector<AdminOperation> operations();
  // Whether a POST to the path changes nothing.
  static bool only_reads(std::string_view path);
  bool serves(std::string_view path) const override;
  task<Result<boost::json::object>> answer(Context ctx, std::string method, std::string path, boost::json::object body) override;

 private:
  const Needs needs_;
};

}  // namespace gabion::serve
