// Which node is blamed for failed probes, and what the leader makes of it.
#include "metadata/cluster/link_faults.h"
#include "metadata/cluster/registry.h"
#include "tests/support/sim/sim.h"

#include "metadata/cluster/link_watch.h"
#include "tests/unit/cluster/control_world.h"

namespace gabion::metadata::cluster::test {
namespace {

using Numbers = std::vector<std::uint32_t>;

struct Probes {
  Probes& fail(const Numbers& from, const Numbers& to, Duration duration = minutes(1), bool large = false) {
    for (const std::uint32_t a : from) {
      for (const std::uint32_t b : to) {
        if (a != b) all.push_back({NodeId{a}, NodeId{b}, duration, large});
      }
    }
    return *this;
  }
  Probes& cut(const Numbers& some, const Numbers& others) { return fail(some, others).fail(others, some); }
  Numbers faulty(bool is_blamed) const {
    Numbers out;
    for (const auto& [node, fault] : find_link_faults(all, 12)) {
      if (fault.is_blamed == is_blamed) out.push_back(static_cast<std::uint32_t>(node));
    }
    return out;
  }
  std::pair<Numbers, Numbers> blamed_and_undecided() const { return {faulty(true), faulty(false)}; }

  std::vector<FailedProbe> all;
};

std::pair<Numbers, Numbers> only_blamed(const Numbers& nodes) { return {nodes, {}}; }
std::pair<Numbers, Numbers> only_undecided(const Numbers& nodes) { return {{}, nodes}; }

TEST_CASE("links: a node is blamed for its own broken links, in either direction") {
  CHECK(Probes().fail({1, 2}, {3}).blamed_and_undecided() == only_blamed({3}));
  CHECK(Probes().fail({1}, {2, 3, 4, 5}).blamed_and_undecided() == only_blamed({1}));
  CHECK(Probes().cut({4}, {2, 3}).blamed_and_undecided() == only_blamed({4}));
  CHECK(Probes().cut({4, 5}, {1, 2, 3, 4, 5}).blamed_and_undecided() == only_blamed({4, 5}));
  CHECK(Probes().fail({1, 2, 3, 4, 5, 6}, {7, 8, 9}).blamed_and_undecided() == only_blamed({7, 8, 9}));
  CHECK(Probes().fail({1, 2}, {3, 4}).blamed_and_undecided() == only_blamed({3, 4}));
}

TEST_CASE("links: where either end may be at fault, none is blamed") {
  CHECK(Probes().fail({1}, {2}).blamed_and_undecided() == only_undecided({1, 2}));
  CHECK(Probes().cut({1}, {2}).cut({3}, {4}).blamed_and_undecided() == only_undecided({1, 2, 3, 4}));
  CHECK(Probes().cut({1, 2}, {3, 4}).blamed_and_undecided() == only_undecided({1, 2, 3, 4}));
  CHECK(Probes().fail({1, 2, 3}, {1, 2, 3}, minutes(1), true).blamed_and_undecided() == only_undecided({1, 2, 3}));
  CHECK(Probes().cut({1}, {2}).fail({1, 2, 3}, {4}).blamed_and_undecided() == std::pair(Numbers{4}, Numbers{1, 2}));
}

TEST_CASE("links: brief failures blame no node, and neither does the first report of an outage") {
  CHECK(Probes().fail({1, 2, 3}, {4}, seconds(5)).blamed_and_undecided() == only_blamed({}));
  CHECK(Probes().fail({1}, {5, 6}, kBlameAfter).fail({2, 3, 4}, {5, 6}, seconds(3)).blamed_and_undecided() == only_blamed({}));
  CHECK(Probes().cut({1}, {2}).fail({1}, {3}, seconds(1)).blamed_and_undecided() == only_undecided({1, 2}));
}

TEST_CASE("links: a node that can still call its peers is not isolated") {
  const auto fault = [](const Probes& probes, std::size_t nodes) { return find_link_faults(probes.all, nodes).at(NodeId{4}); };
  CHECK_FALSE(fault(Probes().fail({1, 2, 3}, {4}), 4).is_isolated);
  CHECK(fault(Probes().cut({2, 3}, {4}), 4).is_isolated);
  CHECK_FALSE(fault(Probes().cut({2, 3}, {4}), 12).is_isolated);
  const LinkFault lossy = fault(Probes().fail({1, 2, 3}, {4}, minutes(1), true), 4);
  CHECK((lossy.is_isolated && lossy.loses_large_packets));
}

// A registry, and the link watches of running nodes that report to it.
class WatchedCluster {
 public:
  explicit WatchedCluster(std::uint32_t count) : watches_(count) {
    for (std::uint32_t n = 1; n <= count; ++n) state_.add_nodes()->set_id(n);
    elect();
    for (std::uint32_t n = 1; n <= count; ++n) start(n);
    pass(seconds(20));
  }
  ~WatchedCluster() {
    for (std::uint32_t n = 1; n <= watches_.size(); ++n) stop(n);
  }
  void elect() {
    registry.clear();
    registry.set_state(state_, 1);
  }
  void start(std::uint32_t n) {
    const auto probe = [this, n](NodeId to) { return send_probe(n, static_cast<std::uint32_t>(to)); };
    auto& watch = watches_[n - 1] = std::make_unique<LinkWatch>(LinkWatch::Options{NodeId{n}, probe, sim_.clock()});
    watch->follow(state_);
    watch->start(sim_.executor());
  }
  void stop(std::uint32_t n) {
    if (const auto watch = std::move(watches_[n - 1])) sim_.run(watch->stop());
  }
  void pass(Duration duration) {
    for (const TimePoint end = sim_.clock().now() + duration; sim_.clock().now() < end; sim_.run_for(milliseconds(500))) {
      for (std::uint32_t n = 1; n <= watches_.size(); ++n) send_heartbeat(n);
      for (const NodeStatus& node : registry.nodes()) {
        if (!node.link_fault.peers.empty()) ever_named.insert(static_cast<std::uint32_t>(node.node));
      }
    }
  }
  std::set<std::uint32_t> down() const {
    std::set<std::uint32_t> out;
    for (const NodeStatus& node : registry.nodes()) {
      if (!node.up) out.insert(static_cast<std::uint32_t>(node.node));
    }
    return out;
  }

 private:
  void send_heartbeat(std::uint32_t n) {
    if (!watches_[n - 1]) return;
    Heartbeat heartbeat;
    *heartbeat.mutable_links() = watches_[n - 1]->report();
    const HeartbeatReply reply = registry.receive(NodeId{n}, std::move(heartbeat));
    watches_[n - 1]->set_suspects(orders_for(NodeId{n}, state_, reply).suspects);
  }
  task<rpc::ProbeResult> send_probe(std::uint32_t from, std::uint32_t to) {
    ++probes;
    if (watches_[to - 1] && !is_cut(from, to)) co_return rpc::ProbeResult::works;
    co_await sim_.clock().sleep(seconds(2));
    co_return rpc::ProbeResult::no_connection;
  }

  sim::SimWorld sim_{1};
  ClusterState state_;
  std::vector<std::unique_ptr<LinkWatch>> watches_;

 public:
  Registry registry{sim_.clock(), sim_.rng(), seconds(5)};
  std::function<bool(std::uint32_t, std::uint32_t)> is_cut = [](std::uint32_t, std::uint32_t) { return false; };
  std::set<std::uint32_t> ever_named;
  std::uint64_t probes = 0;
};

TEST_CASE("links: among 60 nodes, each sends few probes, and faulty ones are named in time and return") {
  WatchedCluster cluster(60);
  CHECK(cluster.probes <= 60 * 6);
  std::set<std::uint32_t> faulty = {7};
  SECTION("a firewall") {
    cluster.is_cut = [](std::uint32_t, std::uint32_t to) { return to == 7; };
  }
  SECTION("it reaches only the leader") {
    cluster.is_cut = [](std::uint32_t from, std::uint32_t to) { return from == 7 && to != 1; };
  }
  SECTION("a zone") {
    for (std::uint32_t n = 2; n <= 21; ++n) faulty.insert(n);
    cluster.is_cut = [&](std::uint32_t from, std::uint32_t to) { return faulty.contains(to) && !faulty.contains(from); };
  }
  cluster.pass(seconds(25));
  CHECK(cluster.down() == faulty);
  CHECK(cluster.ever_named == faulty);
  CHECK_FALSE(cluster.registry.is_fit(NodeId{7}));
  cluster.is_cut = [](std::uint32_t, std::uint32_t) { return false; };
  cluster.pass(seconds(5));
  CHECK(cluster.down().empty());
}

TEST_CASE("links: a restart is no fault, but a node that returns behind a firewall is doubted at once") {
  WatchedCluster cluster(4);
  for (const Duration absence : {seconds(2), seconds(60)}) {
    cluster.stop(4);
    cluster.pass(absence);
    cluster.start(4);
    cluster.pass(seconds(15));
  }
  CHECK(cluster.ever_named.empty());
  cluster.stop(4);
  cluster.is_cut = [](std::uint32_t, std::uint32_t to) { return to == 4; };
  cluster.pass(seconds(10));
  cluster.start(4);
  cluster.pass(seconds(1));
  CHECK(cluster.registry.nodes()[3].is_doubted);
  cluster.pass(seconds(10));
  cluster.elect();
  cluster.pass(seconds(1));
  CHECK(cluster.registry.nodes()[3].is_fault_pending);
  cluster.pass(seconds(2));
  CHECK(cluster.down() == std::set<std::uint32_t>{4});
}

}  // namespace
TEST_CASE("links: a node that counts as down holds up no rebalance with the old ring that it reports through a relay") {
  sim::SimWorld world(1);
  Registry registry(world.clock(), world.rng(), std::chrono::seconds(5));
  ClusterState state;
  for (std::uint32_t node = 1; node <= 4; ++node) state.add_nodes()->set_id(node);
  registry.set_state(state, 1);
  registry.set_known_ring(8);
  HeartbeatReply reply;
  for (std::uint32_t second = 1; second <= 20; ++second) {
    world.run(world.clock().sleep(std::chrono::seconds(1)));
    for (std::uint32_t node = 1; node <= 4; ++node) {
      Heartbeat heartbeat;
      heartbeat.set_ring_epoch(node == 4 ? 7 : 8);
      heartbeat.mutable_links()->set_running_ms(1000 * second);
      if (node != 4) {
        LinkReport::Failure& failure = *heartbeat.mutable_links()->add_failures();
        failure.set_node(4);
        failure.set_duration_ms(1000 * second);
      }
      reply = registry.receive(NodeId{node}, std::move(heartbeat));
    }
    if (second == 1) CHECK(reply.movers_ring() == 7);
  }
  CHECK(reply.movers_ring() == 8);
  CHECK(reply.writers_ring() == 8);
}

TEST_CASE("a node may be silent for longer only if it or the leader is short of processor time") {
  for (const std::uint32_t starved : {1u, 2u, 3u}) {
    CAPTURE(starved);
    sim::SimWorld world(1);
    Registry registry(world.clock(), world.rng(), seconds(5));
    ClusterState state;
    for (std::uint32_t node = 1; node <= 3; ++node) state.add_nodes()->set_id(node);
    registry.set_state(state, 1);
    for (std::uint32_t node = 1; node <= 3; ++node) {
      Heartbeat heartbeat;
      if (node == 1) heartbeat.add_groups()->set_group(kRootGroup);
      if (node == starved) heartbeat.set_lag_ms(400);
      registry.receive(NodeId{node}, std::move(heartbeat));
    }
    const Duration limit = seconds(starved == 3 ? 5 : 15);
    world.run(world.clock().sleep(limit - seconds(1)));
    CHECK(registry.nodes()[1].up);
    CHECK(registry.nodes()[1].down_for == Duration::zero());
    world.run(world.clock().sleep(seconds(1)));
    CHECK_FALSE(registry.nodes()[1].up);
    CHECK(registry.nodes()[1].down_for == limit);
  }
}

}  // namespace gabion::metadata::cluster::test
