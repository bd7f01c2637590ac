// The part of the admin API that is about a tenant's disks and devices, for the cluster's operator. It acts as the tenant's root,
// and every node answers for itself. Thread-safe; what it is made from outlives it.
#pragma once

#include <string_view>

#include "server/admin/operation.h"

namespace gabion::metadata {
class Metadata;
}
namespace gabion::gateway::iam {
class Accounts;
class Directory;
}  // namespace gabion::gateway::iam
namespace gabion::gateway::iam::api {
struct Backend;
}
namespace gabion::gateway::objects {
class Layer;
}
namespace gabion::gateway::links {
class Links;
}

namespace gabion::serve {

class DisksApi {
 public:
  struct Parts {
    metadata::Metadata* metadata = nullptr;
    gateway::iam::Accounts* accounts = nullptr;
    const gateway::iam::Directory* directory = nullptr;
    const gateway::objects::Layer* layer = nullptr;
    const gateway::links::Links* links = nullptr;
    const gateway::iam::api::Backend* people = nullptr;
  };
  explicit DisksApi(Parts parts) : parts_(parts) {}

  AdminRoutes routes();
  // The one route that the tenant's own administrators may use. It then acts with their rights.
  static bool is_handover_in(std::string_view tenant, std::string_view path);

 private:
  const Parts parts_;
};

}  // namespace gabion::serve
