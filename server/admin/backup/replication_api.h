// The part of the admin API about replication, with its health findings and its entries in destruction receipts. Thread-safe;
// what it refers to outlives it.
#pragma once

#include "common/crypto/opaque_ids.h"
#include "server/admin/admin_part.h"

namespace gabion::metadata {
class Metadata;
}
namespace gabion::remotes {
class Remotes;
}
namespace gabion::replication {
class Overview;
}

namespace gabion::serve {

class ReplicationApi final : public AdminPart {
 public:
  ReplicationApi(replication::Overview& overview, metadata::Metadata& metadata, remotes::Remotes& remotes, OpaqueIds ids,
                 Clock& clock)
      : overview_(overview), metadata_(metadata), remotes_(remotes), ids_(std::move(ids)), clock_(clock) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<void>> add_to_receipt(Context ctx, const gateway::data::Destruction& what, boost::json::object& receipt) override;

 private:
  enum class Does { list, retry, resync, compare };
  AdminResult answer(Does does, AdminCall call);

  replication::Overview& overview_;
  metadata::Metadata& metadata_;
  remotes::Remotes& remotes_;
  const OpaqueIds ids_;
  Clock& clock_;
};

}  // namespace gabion::serve
