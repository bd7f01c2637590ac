// A ClusterControl over the real state machine, in memory.
#pragma once

#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>

#include "common/bytes.h"
#include "metadata/cluster/layout.h"
#include "metadata/level.h"
#include "server/admin/cluster/cluster_control.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/helpers/run.h"

namespace gabion::test {

using serve::Change;
using serve::ChangeKind;
using serve::NodeClusterControl;

inline constexpr std::uint64_t kDriveBytes = 100 * GiB;

inline DriveId drive_id(std::uint32_t node, std::uint32_t number) {
  DriveId id;
  id.bytes[0] = static_cast<std::uint8_t>(node);
  id.bytes[1] = static_cast<std::uint8_t>(number);
  return id;
}

inline metadata::DriveInfo drive_info(std::uint32_t node, std::uint32_t number) {
  metadata::DriveInfo info;
  info.set_id(std::string(drive_id(node, number).raw()));
  info.set_path(fmt::format("/mnt/disk{}", number));
  info.set_weight(100);
  return info;
}

// Six nodes of two drives; this one is n1 and leads.
class ControlRig {
 public:
  ControlRig() {
    metadata::ClusterState state;
    state.set_cluster_id(std::string(16, 'c'));
    state.set_data_shards(4);
    state.set_parity_shards(2);
    for (std::uint32_t n = 1; n <= 6; ++n) {
      metadata::NodeInfo node;
      node.set_address(fmt::format("10.0.0.{}:9002", n));
      node.set_metadata(n <= 3);
      node.set_gateway(true);
      node.set_chunkserver(true);
      std::vector<metadata::DriveInfo> drives = {drive_info(n, 1), drive_info(n, 2)};
      // Five nodes are written down; the first ring is made when the sixth comes.
      if (n == 6) {
        auto changed = metadata::cluster::add_node(state, std::move(node), std::move(drives), {});
        GABION_CHECK(changed.has_value(), "twelve drives are enough for 4+2");
        state = std::move(changed->state);
      } else {
        state.set_last_node(n);
        node.set_id(n);
        *state.add_nodes() = node;
        for (auto& drive : drives) {
          drive.set_node(n);
          *state.add_drives() = drive;
        }
      }
      serve::NodeReport report;
      report.node = NodeId{n};
      report.up = true;
      report.silent_for = std::chrono::seconds(4);  // a view waits no longer for the first heartbeat
      for (std::uint32_t d = 1; d <= 2; ++d) {
        serve::DriveReport heard;
        heard.id = drive_id(n, d);
        heard.up = true;
        heard.capacity = kDriveBytes;
        heard.used = 10 * GiB;
        heard.available = 90 * GiB;
        report.drives.push_back(heard);
      }
      reports.push_back(std::move(report));
    }
    metadata::Command raise;
    raise.mutable_raise_level()->set_level(metadata::kNewestLevel);
    metadata.apply(std::move(raise));
    state.set_level(metadata::kNewestLevel);
    store(state, 0);
  }

  void store(metadata::ClusterState state, std::uint64_t version) {
    metadata::Command command;
    *command.mutable_set_cluster_state()->mutable_state() = std::move(state);
    command.mutable_set_cluster_state()->set_expected_version(version);
    REQUIRE(metadata.apply(std::move(command)).outcome() == metadata::APPLIED);
  }
  metadata::Metadata::VersionedClusterState state() { return *run(metadata.cluster_state({})); }
  Result<serve::Plan> plan(Change change) { return run(control.plan({}, std::move(change))); }
  Result<serve::Applied> apply(Change change, std::string id) { return run(control.apply({}, std::move(change), std::move(id))); }
  serve::ClusterView view() { return *run(control.view({})); }

  RealClock clock;
  SystemRng rng;
  MemoryMetadata metadata{clock};
  std::vector<serve::NodeReport> reports;
  std::vector<std::string> made;  // drives of this node
  serve::AskNode ask = [](Context, NodeId, serve::AdminRequest) -> task<Result<serve::AdminAnswer>> {
    co_return Error(Errc::unavailable, "nobody is asked");
  };
  NodeClusterControl control{options()};

 private:
  task<Result<serve::LocalDriveView>> local_drive(std::string path, serve::ClusterControl::Drive what) {
    if (path != "/mnt/new") co_return Error(Errc::invalid, fmt::format("{} is not an empty directory", path));
    if (what == serve::ClusterControl::Drive::make) made.push_back(path);
    serve::LocalDriveView drive;
    drive.id = drive_id(1, 77);
    drive.path = path;
    drive.weight = 50;
    co_return drive;
  }
  serve::ClusterControlOptions options() {
    serve::ClusterControlOptions out;
    out.self = out.leader = [] { return NodeId{1}; };
    out.members = [] { return std::vector<NodeId>{NodeId{1}, NodeId{2}, NodeId{3}}; };
    out.reports = [this] { return reports; };
    out.groups = [] { return std::vector<metadata::raft::RaftGroup*>(); };
    out.removing = [](const metadata::ClusterState&) { return std::vector<metadata::GroupId>(); };
    out.statistics = [this](Context ctx, metadata::GroupId) { return metadata.statistics(ctx); };
    out.local_drive = [this](std::string path, serve::ClusterControl::Drive what) { return local_drive(path, what); };
    out.ask = [this](Context ctx, NodeId node, serve::AdminRequest request) { return ask(ctx, node, std::move(request)); };
    out.metadata = &metadata;
    out.clock = &clock;
    out.rng = &rng;
    out.bytes_per_second = 64 * MiB;
    return out;
  }
};

inline Change of_node(ChangeKind kind, std::uint32_t node) {
  Change change;
  change.kind = kind;
  change.nodes = {NodeId{node}};
  return change;
}
inline Change of_drive(ChangeKind kind, std::string drive, std::string path = "") {
  Change change;
  change.kind = kind;
  change.drive = std::move(drive);
  change.path = std::move(path);
  return change;
}

}  // namespace gabion::test
