// The metadata's voters in plans, status and ok-to-stop; full drives and shared devices in status.
#include "server/admin/health/voters.h"
#include "common/reasons.h"

#include <catch2/catch_test_macros.hpp>

#include "server/admin/cluster/admin_json.h"
#include "server/admin/health/node_health.h"
#include "server/admin/health/ok_to_stop.h"
#include "tests/unit/admin/control_rig.h"

namespace gabion::test {
namespace {

using Codes = std::vector<std::string>;

// n1 leads group 0; every voter has all 1,000 entries.
void set_voters(ControlRig& rig, const std::vector<std::uint32_t>& nodes) {
  serve::RaftGroupView group;
  group.leader = NodeId{1};
  group.term = 1;
  group.last_index = group.committed = 1000;
  for (const std::uint32_t node : nodes) group.members.push_back({NodeId{node}, serve::RaftRole::voter, 1000});
  rig.reports[0].groups = {group};
}

void give_metadata_role(ControlRig& rig, int index) {
  auto current = rig.state();
  current.state.mutable_nodes(index)->set_metadata(true);
  rig.store(std::move(current.state), current.version);
}

template <class Items>
Codes codes_in(const Items& items) {
  Codes codes;
  for (const auto& item : items) codes.push_back(item.code);
  return codes;
}

Codes codes_in(const std::vector<serve::Problem>& problems) {
  Codes codes;
  for (const serve::Problem& problem : problems) codes.emplace_back(problem.code.name());
  return codes;
}

std::vector<serve::Problem> own_problems(const serve::ClusterView& view) {
  std::vector<serve::Problem> found = serve::problems(view);
  std::erase_if(found, [](const serve::Problem& problem) {
    return !problem.code.name().ends_with("_FULL") && !problem.code.name().ends_with("_SUSPENDED") &&
           !problem.code.name().ends_with("_VOTERS");
  });
  return found;
}

}  // namespace

TEST_CASE("voters: a drain that costs one needs an override, unless a node that is up can take its place") {
  ControlRig rig;
  set_voters(rig, {1, 2, 3});
  Change drain = of_node(ChangeKind::drain_node, 3);
  const auto refused = rig.plan(drain);
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == Errc::denied);
  CHECK(refused.error().message.starts_with("the metadata would go from 3 voters to 2"));
  drain.allow_fewer_voters = true;
  const auto allowed = rig.plan(drain);
  REQUIRE(allowed.has_value());
  REQUIRE(allowed->warnings.size() == 2);
  CHECK(allowed->warnings[0].starts_with("the metadata would go from 3 voters to 2"));
  const std::string spread =
      "afterwards, data with the code 4+2 survives 1 node or 2 drives; in the present layout it survives 2 nodes or 2 drives";
  CHECK(allowed->warnings[1] == spread);
  drain.allow_fewer_voters = false;
  CHECK(rig.apply(drain, allowed->id).error().code == Errc::denied);

  give_metadata_role(rig, 3);
  CHECK(rig.plan(drain).value().warnings == std::vector{spread});
  rig.reports[3].up = false;
  CHECK(rig.plan(drain).error().code == Errc::denied);
}

TEST_CASE("voters: the standby of a damaged leader stays until another member has the state") {
  ControlRig rig;
  set_voters(rig, {1});
  rig.reports[0].lacks_sound_copy = true;
  auto& members = rig.reports[0].groups[0].members;
  members.push_back({NodeId{2}, serve::RaftRole::standby, 1000});
  members.push_back({NodeId{3}, serve::RaftRole::standby, 0});
  auto current = rig.state();
  current.state.mutable_nodes(0)->set_draining(true);
  rig.store(std::move(current.state), current.version);
  Change drain = of_node(ChangeKind::drain_node, 2);
  drain.allow_fewer_voters = true;
  const auto refused = rig.plan(drain);
  REQUIRE(refused.has_error());
  CHECK(refused.error().message.starts_with("no sound copy of the metadata is on n1"));
  CHECK(refused.error().is(kNoSoundCopy));
  members.back().matched = 1000;
  CHECK(rig.plan(drain).has_value());
}

TEST_CASE("voters: giving up a lost one is not refused, and the plan says what remains") {
  ControlRig rig;
  set_voters(rig, {1, 2, 3});
  rig.reports[2].up = false;
  const auto plan = rig.plan(of_node(ChangeKind::give_up_node, 3));
  REQUIRE(plan.has_value());
  REQUIRE(plan->warnings.size() == 2);
  CHECK(plan->warnings[0].starts_with("the metadata would go from 3 voters to 2"));
}

TEST_CASE("voters: status counts them instead of roles, and warns of too few") {
  ControlRig rig;
  give_metadata_role(rig, 3);
  set_voters(rig, {1, 2, 3});
  rig.reports[1].up = false;
  const auto status = serve::cluster_json(rig.view());
  CHECK(status.at("metadataMembers") == 3);
  CHECK(status.at("metadataMembersUp") == 2);
  CHECK(own_problems(rig.view()).empty());
  set_voters(rig, {1});
  CHECK(codes_in(own_problems(rig.view())) == Codes{"METADATA_TOO_FEW_VOTERS"});
}

TEST_CASE("voters: nodes may stop only if a quorum of those that are caught up remains") {
  ControlRig rig;
  set_voters(rig, {1, 2, 3});
  serve::ClusterView view = rig.view();
  const auto quorum_lost = [&](const std::vector<NodeId>& stopping) {
    const Codes codes = codes_in(serve::stop_obstacles(view, stopping));
    return std::count(codes.begin(), codes.end(), "QUORUM_LOST") == 1;
  };
  CHECK_FALSE(quorum_lost({NodeId{1}}));
  CHECK(quorum_lost({NodeId{1}, NodeId{2}}));
  view.groups[0].members[2].matched = 990;
  CHECK_FALSE(quorum_lost({NodeId{2}}));
  view.groups[0].members[2].matched = 500;
  REQUIRE(quorum_lost({NodeId{2}}));
  CHECK(serve::stop_obstacles(view, {NodeId{2}})[0].message ==
        "metadata group 0 needs 2 of its 3 voters and would have 1: n2 would stop, n3 is 500 entries behind");
  CHECK_FALSE(quorum_lost({NodeId{3}}));
  view = rig.view();
  view.nodes[2].silent = true;
  CHECK(quorum_lost({NodeId{2}}));
  view = rig.view();
  view.nodes[0].cut_from = {NodeId{3}};
  view.nodes[2].cut_from = {NodeId{1}};
  CHECK(quorum_lost({NodeId{2}}));
  CHECK_FALSE(quorum_lost({NodeId{3}}));
  view = rig.view();
  view.nodes[2].full_metadata_drives = {{"n3/disk1", false}};
  CHECK(quorum_lost({NodeId{2}}));
  view.groups[0].leader = NodeId{};
  CHECK(serve::stop_obstacles(view, {NodeId{6}}).at(0).code == "GROUP_UNKNOWN");
}

TEST_CASE("full drives are problems, and errors where they stop writes") {
  ControlRig rig;
  set_voters(rig, {1, 2, 3});
  rig.reports[0].full_metadata_drives = {{"n1/disk1", true}};
  rig.reports[1].full_metadata_drives = {{"n2/disk1", false}};
  rig.reports[5].drives[0].full = true;
  CHECK(codes_in(own_problems(rig.view())) == Codes{"METADATA_COPY_SUSPENDED", "METADATA_DRIVE_FULL", "DRIVE_FULL"});
  CHECK(serve::health(own_problems(rig.view())) == serve::Health::warn);
  rig.reports[0].full_metadata_drives.push_back({"n1/disk2", false});
  CHECK(own_problems(rig.view()).front().message == "metadata drive n1/disk2 is full: new objects are rejected");
  CHECK(serve::health(own_problems(rig.view())) == serve::Health::error);
  rig.reports[0].full_metadata_drives.clear();
  for (std::size_t node = 0; node < 4; ++node) {
    for (auto& drive : rig.reports[node].drives) drive.full = true;
  }
  CHECK(serve::health(own_problems(rig.view())) == serve::Health::error);
  // The rule is not enforced while a node is down, and three drives can take two shards each.
  rig.reports[3].up = false;
  rig.reports[3].drives.clear();
  const auto is_rejecting = [&] {
    return std::ranges::any_of(own_problems(rig.view()), [](const auto& each) { return each.message.ends_with("is rejected"); });
  };
  CHECK(!is_rejecting());
  rig.reports[4].drives[0].full = true;
  CHECK(is_rejecting());
}

TEST_CASE("a file system counts once, and drives of one device are flagged, but only within one machine") {
  struct Mounted {
    std::uint32_t node, drive;
    std::string machine;
    std::uint64_t file_system;
  };
  // Two directories of one partition, another partition of that device, and the same numbers on another machine.
  const std::vector<Mounted> mounts{{1, 1, "a", 7}, {1, 2, "a", 7}, {2, 1, "a", 8}, {3, 1, "b", 7}};
  std::vector<metadata::cluster::NodeStatus> nodes(3);
  for (const Mounted& mounted : mounts) {
    auto& node = nodes[mounted.node - 1];
    node.node = NodeId{mounted.node};
    node.up = true;
    node.drives.insert(drive_id(mounted.node, mounted.drive));
    auto& drive = *node.last.add_drives();
    drive.set_id(std::string(drive_id(mounted.node, mounted.drive).raw()));
    drive.set_total_bytes(100 * GiB);
    drive.set_available_bytes(60 * GiB);
    drive.set_machine(mounted.machine);
    drive.set_file_system(mounted.file_system);
    drive.set_device("sda");
  }
  ControlRig rig;
  rig.reports = serve::reports_of(nodes);
  serve::ClusterView view = rig.view();
  view.upgrade_unfinished = false;
  const auto status = serve::cluster_json(view);
  CHECK(status.at("capacity").at("rawBytes") == 300 * GiB);
  CHECK(status.at("capacity").at("availableBytes") == 180 * GiB);
  REQUIRE(status.at("notices").as_array().size() == 1);
  CHECK(status.at("notices").at(0).at("drives") == boost::json::array{"n1/disk1", "n1/disk2", "n2/disk1"});
}

}  // namespace gabion::test
