// ClusterDuties ties this node to its cluster: it tells the leader how the node is, follows the cluster's state, and hands the
// leader's orders to whoever carries them out. While this node leads, it also runs the cluster.
// start() once everything works; stop() before what it was given goes.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "common/steered_clock.h"
#include "gateway/audit/log.h"
#include "maintenance/garbage/collector.h"
#include "maintenance/garbage/orphans.h"
#include "maintenance/rebalance/rebalance.h"
#include "maintenance/rebalance/reencode.h"
#include "maintenance/repair/repair.h"
#include "maintenance/keys/rewrap.h"
#include "maintenance/scrub/scrub.h"
#include "maintenance/blocks/time_left.h"
#include "metadata/cluster/agent.h"
#include "metadata/cluster/balancer.h"
#include "metadata/cluster/controller.h"
#include "metadata/cluster/heartbeat_relay.h"
#include "metadata/cluster/link_watch.h"
#include "metadata/cluster/pin_service.h"
#include "metadata/cluster/splitter.h"
#include "metadata/local/range_gauge.h"
#include "server/cluster/cluster_layout.h"
#include "server/cluster/leader_spread.h"
#include "server/cluster/local_drives.h"
#include "server/cluster/metadata_members.h"
#include "server/cluster/metadata_report.h"
#include "server/cluster/node_metadata.h"
#include "server/cluster/throttle_watch.h"
#include "server/keys/master_key.h"

namespace gabion::serve {

class Certificates;

class ClusterDuties {
 public:
  struct Options {
    NodeId self{};
    const Config& config;
    NodeMetadata& metadata;
    ClusterPort& port;
    ClusterLayout& layout;
    LocalDrives& drives;
    SteeredClock& clock;
    Rng& rng;
    const gateway::audit::Log* audit = nullptr;  // nullptr: there is none
    const MasterKeyPlace* key_place = nullptr;
    const Certificates* certificates = nullptr;
    std::function<metadata::cluster::DriveExposure()> exposure = nullptr;
  };
  struct Workers {
    gateway::data::Core& core;
    gateway::data::Repairer& repairer;
    gateway::data::Rebalancer& rebalancer;
    gateway::data::Reencoder& reencoder;
    gateway::data::Scrubber& scrubber;
    gateway::data::OrphanSweeper& sweeper;
    gateway::data::Rewrapper& rewrapper;
  };

  // Answers heartbeats from here on, where this node is a member of the metadata.
  explicit ClusterDuties(Options options);

  // `keep` is handed each newer state of the cluster, after everything here follows it.
  using Keep = std::function<task<void>(const metadata::Metadata::VersionedClusterState&)>;
  void start(const Executor& executor, Workers workers, Keep keep);
  task<void> stop();
  // Returns when this node knows the time of its cluster, or when nobody tells it for long.
  task<void> wait_for_time();
  // After a drive has returned to service.
  void hand_drives_over();
  // This node cannot reach the leader, or most of its peers. Thread-safe.
  bool is_cut_off() const { return is_cut_off_; }

  // nullptr: this node is no member of the metadata.
  metadata::cluster::Controller* controller() { return controller_.get(); }
  // Groups that may have rows which are not their own, as far as this node knows; see Splitter.
  std::vector<metadata::GroupId> trimming(const metadata::ClusterState& state) const;
  // For the collector, see CollectorOptions.
  bool collects_here() const { return controller_ != nullptr && controller_->leads(); }
  std::vector<metadata::GroupId> led_groups() const;
  task<Result<std::vector<metadata::ManifestId>>> pinned_elsewhere(Context ctx);

 private:
  void open_member_duties();
  task<metadata::cluster::Heartbeat> report();
  void report_drives(metadata::cluster::Heartbeat& heartbeat) const;
  void report_full_drives(metadata::cluster::Heartbeat& heartbeat) const;
  void report_jobs(metadata::cluster::Heartbeat& heartbeat);
  void report_groups(metadata::cluster::Heartbeat& heartbeat) const;
  void report_activity(metadata::cluster::Heartbeat& heartbeat) const;  // of the groups that it has
  task<void> follow(metadata::Metadata::VersionedClusterState current);
  void order(const metadata::cluster::Orders& orders);
  std::vector<metadata::raft::GroupStatus> groups() const;
  task<Result<void>> hand_over(Context ctx, Handover step);

  const Options options_;
  const bool serves_chunks_;
  std::optional<bool> paused_;  // all repair, on the agent's executor
  ExpectedDrives expected_;     // likewise
  std::map<std::uint64_t, gateway::data::TimeLeft> time_left_;  // likewise: of the jobs that run here
  metadata::cluster::LinkWatch links_;  // likewise
  ThrottleWatch throttling_;            // likewise
  bool has_link_fault_ = false;         // likewise
  std::atomic<bool> is_cut_off_ = false;
  std::unique_ptr<Workers> workers_;
  Keep keep_;
  std::unique_ptr<metadata::cluster::Controller> controller_;
  std::unique_ptr<metadata::cluster::HeartbeatRelay> relay_;
  std::unique_ptr<metadata::cluster::PinService> pins_;
  std::unique_ptr<metadata::cluster::Splitter> splitter_;
  std::unique_ptr<metadata::cluster::Balancer> balancer_;
  std::unique_ptr<metadata::RangeGauge> gauge_;
  std::unique_ptr<MetadataMembers> members_;
  std::unique_ptr<LeaderSpread> spread_;
  std::unique_ptr<metadata::cluster::Agent> agent_;
};

}  // namespace gabion::serve
