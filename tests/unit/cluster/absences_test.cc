// Nodes and drives that are away and come back, in simulated time.
#include "metadata/cluster/absences.h"

#include "tests/unit/cluster/control_world.h"

namespace gabion::metadata::cluster::test {
namespace {

constexpr NodeId kAbsent{3};

struct AbsenceWorld : World {
  AbsenceWorld() : World(4, 4) {}
  void edit(const std::function<void(ClusterState&)>& change) {
    ClusterState next = state();
    change(next);
    set_state(std::move(next));
    pass(seconds(2));
  }
  void leave(Duration time) {
    stop(node(3));
    pass(time);
  }
  void come_back() {
    nodes[2] = std::make_unique<Node>(*this, kAbsent);
    node(3).peers.add(leader, controller());
    start(node(3));
    pass(seconds(10));
  }
  bool is_out() { return find_node(state(), kAbsent)->out(); }
};

}  // namespace

TEST_CASE("a node that the cluster marked out is taken back, also by another leader") {
  AbsenceWorld w;
  w.leave(minutes(11));
  REQUIRE(w.is_out());
  w.edit([](ClusterState& next) { finish_jobs(next); });
  w.lead(NodeId{2});
  w.come_back();
  CHECK_FALSE(w.is_out());
  CHECK(w.state().awaited_nodes().empty());
}

TEST_CASE("a node that was being drained stays out") {
  AbsenceWorld w;
  w.set_state(drain_node(w.state(), kAbsent, {})->state);
  w.leave(minutes(11));
  w.come_back();
  CHECK(w.is_out());
}

TEST_CASE("a drive that works again is taken back, unless it was replaced") {
  AbsenceWorld w;
  for (const int drive : {4, 5}) w.node(2).failed.insert(*DriveId::from_raw(w.state().drives(drive).id()));
  w.pass(minutes(11));
  REQUIRE(w.state().drives(4).out());
  w.edit([](ClusterState& next) { next.mutable_drives(5)->set_replaced(true); });
  w.node(2).failed.clear();
  w.pass(seconds(10));
  CHECK_FALSE(w.state().drives(4).out());
  CHECK(w.state().drives(5).out());
}

TEST_CASE("a maintenance window postpones the rebuild for its length, even if its date is wrong") {
  AbsenceWorld w;
  w.edit([&](ClusterState& next) { REQUIRE(begin_window(next, 1, kAbsent, 900, 2 * w.sim.clock().wall())); });
  w.leave(minutes(14));
  CHECK_FALSE(w.is_out());
  w.pass(minutes(2));
  CHECK(w.is_out());
}

TEST_CASE("a scrub takes in a node that comes up, and waits while it restarts") {
  AbsenceWorld w;
  w.leave(seconds(10));
  w.edit([&](ClusterState& next) { start_job(next, JOB_SCRUB, "", w.controller().facts()); });
  REQUIRE(w.node(1).orders.scrub.value().count == 3);
  w.come_back();
  w.node(3).jobs.emplace_back().set_job(w.node(3).orders.scrub.value().job);
  w.pass(seconds(2));
  w.leave(minutes(9));
  CHECK(w.node(1).orders.scrub.value().count == 4);
  w.pass(minutes(2));
  CHECK(w.node(1).orders.scrub.value().count == 3);
}

}  // namespace gabion::metadata::cluster::test
