// ClusterControl over this node's metadata: reads the cluster's state, computes the next one and commits it against the version
// that it was computed from, so that of two operators one is told to look again.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
#include <map>
#include <set>

#include "common/rng.h"
#include "maintenance/rebalance/census.h"
#include "maintenance/repair/missing_shards.h"
#include "metadata/metadata.h"
#include "metadata/raft/raft.h"
#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"
#include "server/admin/cluster/cluster_ranges.h"
#include "server/admin/cluster/layout_change.h"
#include "server/admin/health/node_report.h"
#include "server/admin/cluster/stored_survey.h"

namespace gabion::gateway::iam {
class Directory;
}

namespace gabion::serve {

// What the node gives. Everything is thread-safe and outlives the control.
struct ClusterControlOptions {
  std::function<NodeId()> self;
  std::function<NodeId()> leader;
  std::function<std::vector<NodeId>()> members;               // nodes with the role metadata, as this one heard last
  std::function<std::vector<NodeReport>()> reports;           // what this node has heard while it led
  std::function<std::vector<metadata::raft::RaftGroup*>()> groups;  // that this node is a member of
  // Groups of the state that may have rows which are not their own, as far as this node knows that leads.
  std::function<std::vector<metadata::GroupId>(const metadata::ClusterState&)> removing;
  std::function<metadata::cluster::PlacementFacts()> placement = [] { return metadata::cluster::PlacementFacts(); };
  // Of one group alone, wherever it is led.
  std::function<task<Result<metadata::Statistics>>(Context, metadata::GroupId)> statistics;
  // What would be lost with these drives. Empty: no plan asks.
  std::function<task<gateway::data::LossCount>(Context, std::set<DriveId>)> count_losses;
  FindHolders find_holders;
  std::function<task<Result<void>>(Context, std::string)> init;
  std::function<Result<void>(metadata::ClusterState&)> replace_authority;  // begins it
  std::function<task<Result<LocalDriveView>>(std::string, ClusterControl::Drive)> local_drive;
  std::function<task<Result<boost::json::object>>(Context, boost::json::object)> audit;  // of this node's log
  gateway::data::KeyDestroyed key_destroyed = [](std::string_view) { return false; };
  AskNode ask;
  metadata::Metadata* metadata = nullptr;
  Clock* clock = nullptr;
  Rng* rng = nullptr;
  std::uint64_t bytes_per_second = 0;  // that one node moves
  std::function<task<Result<boost::json::object>>(Context, boost::json::object)> master_key;
  AdminParts* parts = nullptr;
  const gateway::iam::Directory* tenants = nullptr;
};

class NodeClusterControl final : public ClusterControl {
 public:
  explicit NodeClusterControl(ClusterControlOptions options)
      : options_(std::move(options)), records_(options_.metadata->follower()) {}

  NodeId self() const override { return options_.self(); }
  NodeId leader() const override { return options_.leader(); }
  task<Result<ClusterView>> view(Context ctx) override;
  task<Result<ClusterView>> confirmed_view(Context ctx) override;
  task<Result<WallMicros>> set_maintenance(Context ctx, std::vector<NodeId> nodes, std::uint64_t seconds) override;
  task<Result<std::vector<RaftGroupView>>> raft(Context ctx) override;
  task<Result<void>> init(Context ctx, std::string listen) override;
  task<Result<JoinGrant>> grant_join(Context ctx, Duration valid) override;
  task<Result<void>> replace_authority(Context ctx) override;
  task<Result<Plan>> plan(Context ctx, Change change) override;
  task<Result<Applied>> apply(Context ctx, Change change, std::string plan_id) override;
  task<Result<std::uint64_t>> start_job(Context ctx, JobKind kind) override;
  task<Result<std::uint64_t>> start_deep_scrub(Context ctx) override;
  task<Result<boost::json::object>> lost_objects(Context ctx, std::string cursor) override;
  task<Result<void>> act_on_job(Context ctx, std::uint64_t job, JobAction action) override;
  task<Result<void>> set_repair(Context ctx, RepairWish wish) override;
  task<std::string> why_no_leader(Context ctx) override;
  task<bool> has_quorum(Context ctx) override;
  WallMicros started() const override { return started_; }
  task<Result<void>> transfer(Context ctx, std::uint32_t group, NodeId to) override;
  task<Result<RangesView>> ranges(Context ctx) override;
  task<Result<SplitView>> split(Context ctx, std::uint32_t child) override;
  task<Result<SplitPlan>> plan_split(Context ctx, SplitWish wish) override;
  task<Result<SplitView>> begin_split(Context ctx, SplitWish wish, std::string plan_id) override;
  task<Result<RangePolicyView>> set_range_policy(Context ctx, RangePolicyView wish) override;
  task<Result<MoveView>> begin_move(Context ctx, std::uint32_t group, NodeId from, NodeId to) override;
  task<Result<MoveView>> move(Context ctx, std::uint32_t group) override;
  task<Result<void>> hand_over(Context ctx, std::uint32_t group, NodeId to) override;
  task<Result<LocalDriveView>> local_drive(Context ctx, std::string path, Drive what) override;
  task<Result<std::vector<ClassView>>> classes(Context ctx) override;
  task<Result<boost::json::object>> lifecycle(Context ctx) override;
  task<Result<boost::json::object>> master_key(Context ctx, boost::json::object question) override {
    return options_.master_key(ctx, std::move(question));
  }
  task<Result<boost::json::object>> audit(Context ctx, NodeId node, boost::json::object question) override;

 private:
  // denied if the change gives up drives without which data cannot be read; with the override, that becomes a warning.
  task<Result<void>> check_data_loss(Context ctx, const metadata::ClusterState& before, const Change& change,
                                     PlannedChange& planned);
  task<Result<std::uint64_t>> add_job(Context ctx, metadata::JobKind wanted, bool deep);
  // What the groups count that answer soon.
  task<std::map<metadata::GroupId, metadata::Statistics>> count(Context ctx, std::vector<RaftGroupView> groups);
  std::vector<RaftGroupView> group_views(const metadata::ClusterState& state) const;
  task<Result<RaftGroupView>> led_group(Context ctx, std::uint32_t group);  // unavailable: nobody leads it
  metadata::raft::RaftGroup* own_group(std::uint32_t group) const;  // nullptr: this node is no member of it
  task<Result<RangeFacts>> range_facts(Context ctx, const metadata::ClusterState& state);
  task<Result<boost::json::object>> ask_node(Context ctx, NodeId node, std::string path, boost::json::object body);
  task<Result<bool>> commit(Context ctx, metadata::ClusterState state, std::uint64_t version);  // false: another was faster
  SurveySources survey_sources();
  task<void> add_stored_codes(Context ctx, const metadata::ClusterState& state, PlanFacts& known);
  PlanFacts facts(const metadata::ClusterState& state, std::uint64_t version) const;
  // The change against this state, with the drive that it brings, which is only looked at or made as well.
  task<Result<PlannedChange>> planned(Context ctx, metadata::Metadata::VersionedClusterState current, Change change, Drive what,
                                      std::optional<ClusterView> present = {});
  task<Result<metadata::DriveInfo>> drive_of(Context ctx, NodeId node, std::string path, Drive what);

  const ClusterControlOptions options_;
  const WallMicros started_ = options_.clock->wall();
  metadata::RecordFollower& records_;
};

}  // namespace gabion::serve
