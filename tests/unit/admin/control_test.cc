// What operators see of a cluster's state and change in it: over the real state machine, in memory.
#include "server/admin/cluster/cluster_control.h"

#include <catch2/catch_test_macros.hpp>

#include "common/bytes.h"
#include "common/pki/authority.h"
#include "metadata/cluster/jobs.h"
#include "metadata/cluster/layout.h"
#include "server/admin/admin_rpc.h"
#include "server/admin/health/cluster_health.h"
#include "server/admin/health/job_waits.h"
#include "server/admin/cluster/view_of_state.h"
#include "tests/support/helpers/loopback.h"
#include "tests/unit/admin/control_rig.h"

namespace gabion::test {

TEST_CASE("the view joins the state with what was heard") {
  ControlRig rig;
  rig.reports[4].up = false;
  rig.reports[4].down_seconds = 30;
  const serve::ClusterView view = rig.view();
  CHECK(view.nodes.size() == 6);
  CHECK(view.nodes[0].up);
  CHECK_FALSE(view.nodes[4].up);
  CHECK(view.nodes[4].down_seconds == 30);
  CHECK(view.drives[0].name == "n1/disk1");
  CHECK(view.drives[0].capacity == kDriveBytes);
  CHECK_FALSE(view.drives[8].up);  // of n5
  CHECK(view.ring.partitions == 1024);
  std::uint32_t places = 0;
  for (const auto& drive : view.drives) places += drive.places;
  CHECK(places == 1024 * 6);
}

TEST_CASE("without a leader a node tells whom it reaches of those who could elect one") {
  ControlRig rig;
  rig.ask = [](Context, NodeId node, serve::AdminRequest) -> task<Result<serve::AdminAnswer>> {
    if (node == NodeId{2}) co_return Error(Errc::unavailable, "it is down");
    co_return serve::AdminAnswer();
  };
  const std::string why = run(rig.control.why_no_leader({}));
  CHECK(why.find("knows n1, n2, n3 and reaches n1, n3.") != std::string::npos);
}

TEST_CASE("a job takes as long as its slowest worker, and its rate counts the time in which it worked") {
  ControlRig rig;
  auto current = rig.state();
  const WallMicros now = rig.clock.wall();
  constexpr std::uint64_t kHour = 3600ull * 1'000'000;
  metadata::cluster::Facts facts;
  facts.now_us = now - 10 * kHour;
  const std::uint64_t id = metadata::cluster::start_job(current.state, metadata::JOB_SCRUB, "", facts);
  REQUIRE(metadata::cluster::pause_job(current.state, id, now - 9 * kHour).has_value());
  REQUIRE(metadata::cluster::resume_job(current.state, id, now - 2 * kHour).has_value());
  metadata::cluster::pause_all(current.state, true, now - 2 * kHour);
  metadata::cluster::pause_all(current.state, false, now - kHour);
  rig.store(std::move(current.state), current.version);
  rig.reports[0].jobs.push_back({.job = id, .bytes_moved = 7200 * MiB, .seconds_left = 500});
  rig.reports[1].jobs.push_back({.job = id, .seconds_left = 900});
  rig.reports[2].jobs.push_back({.job = id});
  const serve::JobView job = rig.view().jobs.back();
  CHECK(job.seconds_left == 900);
  CHECK(job.bytes_per_second <= MiB);  // it has worked for two hours
  CHECK(job.bytes_per_second > MiB * 98 / 100);
  REQUIRE(run(rig.control.set_repair({}, {.paused = true})).has_value());
  CHECK(rig.view().jobs.back().state == serve::JobState::paused);
  CHECK_FALSE(rig.view().jobs.back().seconds_left.has_value());
  CHECK(rig.view().repair.paused);
}

TEST_CASE("a job that cannot progress says what it waits for") {
  ControlRig rig;
  metadata::ClusterState state = metadata::cluster::mark_node_out(rig.state().state, NodeId{6}, {}).value().state;
  state.add_awaited_nodes(6);
  const std::uint64_t rebuild = state.last_job();
  metadata::cluster::start_job(state, metadata::JOB_ORPHANS, "by schedule", {});
  rig.store(state, rig.state().version);
  const auto waits = [&] { return rig.view().jobs.end()[-2].waiting_for; };
  CHECK(rig.view().jobs.back().waiting_for == fmt::format("the rebalance J-{}", rebuild));
  rig.reports[4].up = false;
  rig.reports[3].drives[1].up = false;
  CHECK(waits().empty());  // it has other blocks to work on
  rig.reports[0].jobs.push_back({.job = rebuild, .waits_for_drives = true});
  CHECK(waits() == "n5, n4/disk2 (down)");
  rig.reports[4].up = rig.reports[3].drives[1].up = true;
  CHECK(waits() == "n6 (marked out)");
  rig.reports[1].link_fault.peers = {NodeId{5}};
  rig.reports[4].link_fault.peers = {NodeId{2}};
  CHECK(waits() == "the broken links of n2, n5; n6 (marked out)");
  rig.reports[1].link_fault = rig.reports[4].link_fault = {};
  rig.reports[0].jobs.clear();
  rig.reports[1].oldest_write_ring = state.ring_epoch() - 1;
  rig.reports[2].drives[0].available = GiB;
  CHECK(waits() == "earlier uploads through n2; room on n3/disk1");
  serve::ClusterView view = rig.view();
  view.groups.push_back({.group = 7, .members = {}, .lost = true});
  serve::explain_waiting_jobs(state, {}, view);
  CHECK(view.jobs.end()[-2].waiting_for == "room on n3/disk1; a leader of metadata group 7");
}

TEST_CASE("a scrub names the node that it waits for") {
  ControlRig rig;
  metadata::ClusterState state = rig.state().state;
  metadata::cluster::start_job(state, metadata::JOB_SCRUB, "by schedule", {});
  rig.store(state, rig.state().version);
  CHECK(rig.view().jobs.back().waiting_for.empty());
  rig.reports[4].up = false;
  CHECK(rig.view().jobs.back().waiting_for == "n5 (down)");
}

TEST_CASE("a split is planned, decided once and seen") {
  ControlRig rig;
  metadata::Command create;
  create.mutable_create_bucket()->set_name("photos");
  rig.metadata.apply(std::move(create));
  const auto plan = run(rig.control.plan_split({}, {"photos", "m"}));
  REQUIRE(plan.has_value());
  CHECK(plan->split.child == 1);
  CHECK(run(rig.control.begin_split({}, {"photos", "n"}, plan->id)).error().code == Errc::conflict);
  // Whatever else changes meanwhile is no reason to look again.
  rig.store(rig.state().state, rig.state().version);
  const auto begun = run(rig.control.begin_split({}, {"photos", "m"}, plan->id));
  REQUIRE(begun.has_value());
  CHECK(begun->child == 1);
  CHECK(run(rig.control.split({}, 1))->state == serve::SplitState::pending);
  CHECK(run(rig.control.begin_split({}, {"photos", "m"}, plan->id)).error().code == Errc::conflict);
  const auto ranges = run(rig.control.ranges({}));
  REQUIRE(ranges.has_value());
  CHECK(ranges->ranges.size() == 1);
  CHECK(ranges->splits.size() == 1);
  CHECK(ranges->splits[0].at.bucket == "photos");
}

TEST_CASE("a group is handed over by the node that leads it") {
  ControlRig rig;
  serve::RaftGroupView group;
  group.leader = NodeId{2};
  group.members = {{NodeId{1}, serve::RaftRole::voter, 5}, {NodeId{2}, serve::RaftRole::voter, 5}};
  rig.reports[1].groups = {group};
  std::vector<std::pair<NodeId, std::string>> asked;
  rig.ask = [&](Context, NodeId node, serve::AdminRequest request) -> task<Result<serve::AdminAnswer>> {
    asked.emplace_back(node, request.path + request.body);
    serve::AdminAnswer answer;
    answer.body = "{}";
    co_return answer;
  };
  CHECK(run(rig.control.transfer({}, 0, NodeId{1})).has_value());
  REQUIRE(asked.size() == 1);
  CHECK(asked[0] == std::pair(NodeId{2}, std::string(R"(/admin/v1/self/transfer{"group":0,"to":"n1"})")));
  CHECK(run(rig.control.transfer({}, 0, NodeId{3})).error().code == Errc::denied);
  CHECK(run(rig.control.transfer({}, 7, NodeId{1})).error().code == Errc::not_found);
  rig.reports[1].groups.clear();
  CHECK(run(rig.control.transfer({}, 0, NodeId{1})).error().code == Errc::unavailable);
}

TEST_CASE("a token is kept as its digest, and only by a cluster") {
  ControlRig rig;
  CHECK(run(rig.control.grant_join({}, std::chrono::seconds(60))).error().code == Errc::denied);
  auto current = rig.state();
  const auto authority = pki::Authority::create(ClusterId{}, rig.clock, rig.rng);
  current.state.set_authority_certificate(authority.certificate());
  auto* old = current.state.add_tokens();
  old->set_sha256(std::string(32, 'x'));
  old->set_expires_us(1);
  rig.store(current.state, current.version);
  const auto grant = run(rig.control.grant_join({}, std::chrono::seconds(60)));
  REQUIRE(grant.has_value());
  CHECK(grant->address == "10.0.0.1:9002");
  const auto state = rig.state().state;
  REQUIRE(state.tokens_size() == 1);  // the expired one is gone
  CHECK(state.tokens(0).sha256() != std::string(32, 'x'));
  CHECK(grant->token.find(state.tokens(0).sha256()) == std::string::npos);
}

TEST_CASE("what nodes report becomes what operators see") {
  metadata::cluster::NodeStatus status;
  status.node = NodeId{3};
  status.down_for = std::chrono::seconds(90);
  auto* group = status.last.add_groups();
  group->set_group(4);
  group->set_last_index(100);
  group->add_members()->set_node(3);
  auto* drive = status.last.add_drives();
  drive->set_id(std::string(drive_id(3, 1).raw()));
  drive->set_failed(true);
  drive->set_total_bytes(kDriveBytes);
  drive->set_shard_bytes(GiB);
  auto* job = status.last.add_jobs();
  job->set_job(5);
  job->set_blocks_done(120);
  job->set_blocks_total(100);
  job->set_finished(true);
  const auto reports = serve::reports_of({status});
  REQUIRE(reports.size() == 1);
  CHECK(reports[0].down_seconds == 90);
  CHECK(reports[0].groups[0].leader == NodeId{3});
  CHECK(reports[0].groups[0].members[0].node == NodeId{3});
  CHECK_FALSE(reports[0].drives[0].up);
  CHECK(reports[0].drives[0].used == GiB);
  CHECK(reports[0].jobs[0].blocks_total == 120);
  // A leader that is new has heard nobody, and takes nobody for down yet.
  metadata::cluster::NodeStatus unheard;
  unheard.down_for = std::chrono::seconds(1);
  CHECK(serve::reports_of({unheard})[0].up);
  unheard.down_for = std::chrono::seconds(6);
  CHECK_FALSE(serve::reports_of({unheard})[0].up);
}

TEST_CASE("jobs: progress of the workers together, and what operators do to them") {
  ControlRig rig;
  const auto plan = rig.plan(of_drive(ChangeKind::drain_drive, "n1/disk1"));
  const auto applied = rig.apply(of_drive(ChangeKind::drain_drive, "n1/disk1"), plan->id);
  REQUIRE(applied.has_value());
  for (std::size_t i = 0; i < 6; ++i) {
    serve::JobReport progress;
    progress.job = *applied->job;
    progress.blocks_done = i < 3 ? 50 : 100;
    progress.blocks_total = 100;
    progress.bytes_moved = MiB;
    rig.reports[i].jobs.push_back(progress);
  }
  serve::JobView job = rig.view().jobs.back();
  CHECK(job.blocks_done == 450);
  CHECK(job.bytes_moved == 6 * MiB);
  CHECK(job.fraction > 0.74);
  CHECK(job.fraction < 0.751);
  CHECK(run(rig.control.act_on_job({}, job.id, serve::JobAction::pause)).has_value());
  CHECK(rig.view().jobs.back().state == serve::JobState::paused);
  CHECK(run(rig.control.act_on_job({}, job.id, serve::JobAction::cancel)).has_value());
  CHECK(run(rig.control.act_on_job({}, job.id, serve::JobAction::resume)).error().code == Errc::conflict);
  CHECK(run(rig.control.act_on_job({}, 99, serve::JobAction::pause)).error().code == Errc::not_found);
  const auto scrub = run(rig.control.start_job({}, serve::JobKind::scrub));
  REQUIRE(scrub.has_value());
  CHECK(run(rig.control.start_job({}, serve::JobKind::scrub)).error().code == Errc::conflict);
}

}  // namespace gabion::test
