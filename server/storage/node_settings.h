// Keeps this node on the settings and root credentials of its cluster (cluster/shared_settings.h), and reports nodes that differ.
// A node that no other can join goes by its configuration, and stores nothing.
// For the background executor, except where it says otherwise. What it is given outlives it; call stop() before destruction.
#pragma once

#include "common/live_value.h"
#include "common/periodic.h"
#include "gateway/objects/bucket_access.h"
#include "metadata/record_follower.h"
#include "server/admin/admin_part.h"
#include "server/cluster/shared_settings.h"
#include "server/config/config.h"
#include "server/keys/secrets.h"

namespace gabion::serve {

class NodeSettings final : public Periodic, public AdminPart {
 public:
  struct Needs {
    const Config& config;
    const Secrets& secrets;
    NodeId self;
    bool is_new;  // it has just joined
    metadata::Metadata& metadata;
    Clock& clock;
    Rng& rng;
    std::function<bool()> is_shared;  // other nodes can join
    std::function<task<void>(RootCredentials)> set_root;
  };
  // Thread-safe.
  struct InForce {
    LiveValue<gateway::objects::Ownership> object_ownership;
    LiveValue<bool> drops_leading_slash, minio_policies, ignores_acls, any_region;
    LiveList cors_origins;
  };
  explicit NodeSettings(Needs needs);

  const InForce& in_force() const { return in_force_; }
  // Takes the values on, and tells the cluster nothing yet: the start may still reject them.
  task<Result<void>> load(Context ctx) { return settle(ctx, false); }
  // Tells the cluster, and follows it. What fails is tried again at the next step.
  task<Result<void>> follow();
  void hear(const metadata::Record& record);  // any of group 0 that has changed. Thread-safe

  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<void>> reseal(Context ctx) override;

 private:
  struct Stored {
    SharedSettings settings;
    std::uint64_t revision = 0;
  };
  task<Result<void>> step(Context) override { return follow(); }
  task<Result<Stored>> read(Context ctx);
  task<Result<void>> write(Context ctx, Stored stored);
  task<Result<void>> settle(Context ctx, bool tells);
  void apply(const std::function<std::string(const std::string& key)>& value_of);

  const Needs needs_;
  const Settings own_;
  metadata::RecordFollower& records_;
  InForce in_force_;
  std::string root_;  // in force
  std::atomic<bool> is_due_{true};
};

}  // namespace gabion::serve
