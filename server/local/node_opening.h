// NodeOpening takes a NodeBase from the configured directories to a member of its cluster, in three steps. Between them, Storage
// adds the parts that the next step needs. It blocks, and nothing that it starts refers to it.
#pragma once

#include "server/cluster/enrolment.h"
#include "server/local/node_base.h"
#include "server/process/services.h"

namespace gabion::serve {

class NodeOpening {
 public:
  // `waiting` is called again and again while the metadata has no quorum, with what this node knows.
  NodeOpening(NodeBase& node, Services& services, GetEnv getenv, std::function<void(const std::string& reason)> waiting)
      : node_(node), services_(services), getenv_(std::move(getenv)), waiting_(std::move(waiting)) {}

  // Enrols the node, checks its drives, and opens its audit log and its replicas. Gives the key that signs the audit log.
  // `key_place`: as enrol() has it. `left_behind`: as in NodeMetadata::Options.
  Result<SecretKey> open_locally(const std::shared_ptr<MasterKeyPlace>& key_place, std::function<task<void>()> left_behind);
  // Once the cluster port has all its handlers: founds the cluster or waits for it, migrates old metadata, and opens
  // the drives' engines.
  Result<metadata::ClusterState> meet_cluster();
  // Once nothing can refuse the start any more: sets the first run mark.
  Result<void> begin_run();
  void mark_cluster_complete();

  bool is_founding() const { return is_founding_; }
  bool is_fresh() const { return is_fresh_; }
  // Repeats the step while the metadata has no quorum.
  Result<void> with_quorum(const std::function<task<Result<void>>(Context)>& step, std::string what);
  // The state, as soon as somebody leads the metadata.
  Result<metadata::Metadata::VersionedClusterState> wait_for_cluster();

 private:
  Result<erasure::Profile> wanted_profile() const;
  Result<void> enter(Enrolled enrolled);
  Result<void> open_metadata(std::function<task<void>()> left_behind);
  Result<void> watch_for_fence();
  Result<void> listen();
  // The state, once it has a level that this program serves.
  Result<metadata::Metadata::VersionedClusterState> migrate_metadata();
  Result<void> check_class(const metadata::ClusterState& state) const;
  Result<void> tell_description(const metadata::ClusterState& state);
  Result<void> open_drives(const metadata::ClusterState& state);
  // For what runs from its construction on.
  Result<void> add_running(std::string name, Phase phase, std::function<task<void>()> stop);

  NodeBase& node_;
  Services& services_;
  const GetEnv getenv_;
  const std::function<void(const std::string&)> waiting_;
  bool is_founding_ = false, is_fresh_ = false;  // as in Enrolled
};

}  // namespace gabion::serve
