// The rule: its default, its names, and how the code, the ring and the marking out of whole domains follow it.
#include "metadata/cluster/survival.h"

#include <catch2/catch_test_macros.hpp>

#include "common/bytes.h"
#include "metadata/cluster/absences.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/fence.h"
#include "metadata/cluster/level_change.h"
#include "metadata/cluster/outages.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/level.h"
#include "tests/unit/cluster/states.h"

namespace gabion::metadata::cluster::test {
namespace {

using Path = std::vector<std::string>;

struct Zoned {
  Zoned() { state.set_automatic_class(true); }

  Zoned& join(const Path& path, unsigned nodes, unsigned drives, bool metadata = true) {
    for (unsigned i = 0; i < nodes; ++i, last_drive += drives) {
      NodeInfo node = node_info(metadata);
      for (const std::string& level : path) node.add_domain(level);
      apply((state.nodes().empty() ? found : add_node)(state, node, drive_infos(last_drive + 1, drives), {}));
    }
    return *this;
  }

  void apply(const Result<Change>& change) {
    REQUIRE(change.has_value());
    state = change->state;
    do {
      finish_jobs(state);
      REQUIRE(drop_fenced(state, state.ring_epoch()).has_value());
    } while (adapt_standard(state, facts).value());
  }

  std::string code() const { return erasure::to_string(profile_of(state)); }
  std::string rule() const { return levels_of(state).word(rule_of(state)); }
  ring::Tolerance survives() const {
    const ring::Ring ring = ring_of(state);
    return ring::FailureModel(ring).of_all_partitions(spread_of(profile_of(state)));
  }

  ClusterState state;
  Facts facts;
  std::uint64_t last_drive = 0;
};

Zoned equal_zones(unsigned zones, unsigned nodes_each, unsigned drives) {
  Zoned out;
  for (unsigned node = 0; node < zones * nodes_each; ++node) out.join({"zone-" + std::to_string(node % zones)}, 1, drives);
  return out;
}

}  // namespace

TEST_CASE("the default rule is the widest level with three domains that have both data and metadata") {
  Zoned cluster;
  CHECK(cluster.join({"zone-a", "rack-1"}, 1, 2).rule() == "drive");
  CHECK(cluster.join({"zone-a", "rack-2"}, 1, 2).rule() == "node");
  CHECK(cluster.join({"zone-b", "rack-1"}, 1, 2).rule() == "rack");
  CHECK(cluster.join({"zone-c", "rack-1"}, 1, 2, false).rule() == "rack");
  CHECK(cluster.join({"zone-c", "rack-1"}, 1, 0).rule() == "zone");
  cluster.apply(mark_node_out(cluster.state, NodeId{3}, {}));
  CHECK(cluster.rule() == "zone");
}

TEST_CASE("a level is given by its word or its number, as people type them") {
  Zoned cluster;
  cluster.join({"fra", "Rack1"}, 1, 1).join({"ams", "rack2"}, 1, 1);
  for (const char* typed : {"1", "level-1", " Level-1 "}) CHECK(parse_rule(cluster.state, typed).value() == 3);
  for (const char* typed : {"2", "level-2", "RACK"}) CHECK(parse_rule(cluster.state, typed).value() == 2);
  CHECK(levels_of(cluster.state).noun(3) == "level-1 domain");
  CHECK(parse_rule(cluster.state, "zone").error().message ==
        "'zone' is not a level of this cluster: use drive, node, rack, level-1 or auto");
  for (const char* typed : {"", "0", "3", "4"}) CHECK_FALSE(parse_rule(cluster.state, typed).has_value());
}

TEST_CASE("three zones stay at 4+2 however they grow, and a fourth allows 8+3") {
  Zoned cluster = equal_zones(3, 3, 3);
  CHECK(cluster.code() == "4+2");
  CHECK(classes_of(cluster.state).at("REDUCED_REDUNDANCY") == erasure::Profile{4, 2});
  CHECK(cluster.join({"zone-3"}, 3, 3).code() == "8+3");
  CHECK(cluster.survives() == ring::Tolerance{3, 3, {1}});
}

TEST_CASE("8+3 becomes 6+3 for a third node or zone, once the data fits") {
  CHECK(Zoned().join({}, 3, 12).code() == "6+3");
  Zoned cluster;
  cluster.join({"zone-a"}, 3, 4).join({"zone-b"}, 3, 4).apply(set_standard(cluster.state, std::nullopt, {}));
  REQUIRE(cluster.code() == "8+3");
  cluster.facts.stored_bytes = 1500 * GiB;
  CHECK(cluster.join({"zone-c"}, 1, 4).code() == "8+3");
  CHECK(cluster.join({"zone-c"}, 1, 4).code() == "6+3");
  CHECK(cluster.survives().meets(ring::kDomainHeight));
}

TEST_CASE("no code gives up parity by itself, and an operator's choice does") {
  Zoned cluster;
  CHECK(cluster.join({}, 1, 12).join({}, 2, 2).code() == "8+3");
  cluster.apply(set_standard(cluster.state, std::nullopt, {}));
  CHECK(cluster.code() == "2+2");
  cluster.apply(set_standard(cluster.state, erasure::Profile{5, 3}, {}));
  CHECK(cluster.join({}, 5, 4).code() == "5+3");
  CHECK(set_standard(cluster.state, erasure::Profile{32, 8}, {}).error().code == Errc::denied);
}

TEST_CASE("the first node of a second rack gets no more shards than the data has on other nodes") {
  Zoned cluster;
  cluster.join({"rack-1"}, 4, 4);
  REQUIRE(cluster.code() == "8+3");
  CHECK(cluster.join({"rack-2"}, 1, 8).survives().nodes == 1);
  CHECK(ring::quality(ring_of(cluster.state)).crowded_rows == 0);
}

TEST_CASE("a larger node does not cost data the second node that it survived") {
  Zoned cluster;
  cluster.join({}, 10, 2);
  REQUIRE(cluster.code() == "8+3");
  REQUIRE(cluster.survives().nodes == 2);
  for (const std::uint32_t node : {1, 2}) cluster.apply(add_drives(cluster.state, NodeId{node}, drive_infos(100 * node, 2), {}));
  CHECK(cluster.survives().nodes == 2);
}

TEST_CASE("after a migration the codes stay until an operator says otherwise") {
  Zoned cluster;
  cluster.state.set_codes_held(true);  // so that it gets the code of a release without rules
  cluster.join({"zone-a"}, 1, 12).join({"zone-b"}, 1, 12).join({"zone-c"}, 1, 12);
  cluster.state.clear_codes_held();
  announce_level(cluster.state, kOldestServedLevel);
  CHECK_FALSE(adapt_standard(cluster.state, {}).value());
  CHECK(rule_for_codes(cluster.state) == ring::kNodeHeight);
  for (int times = 0; times < 2; ++times) {
    cluster.apply(set_standard(cluster.state, std::nullopt, {}));
    CHECK(cluster.code() == "6+3");
  }
  CHECK(rule_for_codes(cluster.state) == ring::kDomainHeight);
}

TEST_CASE("the automatic code follows a rule that an operator sets") {
  Zoned cluster = equal_zones(3, 2, 3);
  cluster.apply(set_rule(cluster.state, ring::kNodeHeight, {}));
  CHECK(cluster.code() == "8+3");
  cluster.apply(set_rule(cluster.state, std::nullopt, {}));
  CHECK(cluster.rule() == "zone");
  CHECK(cluster.survives().meets(ring::kDomainHeight));
}

TEST_CASE("a whole zone is marked out in one step, and only if the others can hold its data and meet the rule") {
  const std::set<NodeId> zone{NodeId{1}, NodeId{5}};
  const Zoned three = equal_zones(3, 2, 2), four = equal_zones(4, 2, 1);
  CHECK(mark_absent_out(three.state, NodeId{1}, {NodeId{1}}, {}).has_value());
  CHECK(mark_absent_out(three.state, NodeId{1}, {NodeId{1}, NodeId{4}}, {}).error().code == Errc::denied);

  const Change change = mark_absent_out(four.state, NodeId{5}, zone, {}).value();
  CHECK(change.state.ring_epoch() == four.state.ring_epoch() + 1);
  for (const NodeId node : zone) CHECK(is_awaited(change.state, node));
  Facts full;
  full.stored_bytes = 600 * GiB;
  CHECK(mark_absent_out(four.state, NodeId{5}, zone, full).error().code == Errc::denied);
  const ClusterState wide = set_standard(four.state, erasure::Profile{5, 2}, {}).value().state;
  CHECK(mark_absent_out(wide, NodeId{5}, zone, {}).error().code == Errc::denied);
}

TEST_CASE("a node that is alone in its rack is marked out although its code has never met the rule") {
  Zoned cluster;
  for (int i = 0; i < 9; ++i) cluster.join({"zone-" + std::to_string(i % 3), "rack-" + std::to_string(i)}, 1, 2);
  cluster.apply(set_standard(cluster.state, erasure::Profile{8, 3}, {}));
  CHECK(mark_absent_out(cluster.state, NodeId{1}, {NodeId{1}}, {}).has_value());
}

TEST_CASE("data with a former code of STANDARD keeps its protection when a rack is added") {
  Zoned cluster;
  cluster.join({"rack-1"}, 6, 2);
  for (const erasure::Profile code : {erasure::Profile{6, 3}, erasure::Profile{4, 2}}) {
    cluster.apply(set_standard(cluster.state, code, {}));
  }
  const ring::Ring ring = ring_of(cluster.join({"rack-2"}, 1, 6).state);
  CHECK(ring::FailureModel(ring).of_all_partitions({6, 9}).nodes == 1);
}

TEST_CASE("a rule that an operator has set stays when the nodes get a narrower level") {
  Zoned cluster = equal_zones(3, 1, 2);
  cluster.apply(set_rule(cluster.state, ring::kDomainHeight, {}));
  for (int i = 0; i < 3; ++i) {
    NodeInfo node = cluster.state.nodes(i);
    node.add_domain("rack-1");
    cluster.apply(describe_anew(cluster.state, node, {}));
  }
  CHECK(cluster.rule() == "zone");
  cluster.apply(set_rule(cluster.state, ring::kDomainHeight, {}));
  CHECK(cluster.rule() == "rack");
}

TEST_CASE("the quorum survives as many drives as its two weakest voters have copies, less one") {
  CHECK(quorum_forecast(equal_zones(3, 2, 1).state).drives == 1);
  CHECK(quorum_forecast(equal_zones(3, 2, 2).state).drives == 3);
  CHECK(quorum_forecast(equal_zones(1, 1, 6).state).drives == 2);
}

TEST_CASE("a zone is due once all its nodes are, and the rest of a zone that returns gets the whole time again") {
  using namespace std::chrono_literals;
  const ClusterState state = equal_zones(3, 2, 1).state;
  const NodeId one{1}, other{4};
  const TimePoint start = TimePoint() + 24h;
  AbsenceTimer timer;
  CHECK(timer.due(state, {{one, 10min}, {other, 9min}}, 10min, start).empty());
  CHECK(timer.due(state, {{one, 11min}, {other, 10min}}, 10min, start + 1min) == std::vector{one});
  CHECK(timer.due(state, {{other, 69min}}, 10min, start + 60min).empty());
  CHECK(timer.due(state, {{other, 79min}}, 10min, start + 70min) == std::vector{other});
}

TEST_CASE("a cluster gets failure domains as its nodes restart with them, and its data moves once") {
  Zoned cluster;
  cluster.join({}, 6, 2);
  const std::uint64_t epoch = cluster.state.ring_epoch();
  for (int i = 0; i < 6; ++i) {
    CHECK(cluster.state.ring_epoch() == epoch);
    NodeInfo node = cluster.state.nodes(i);
    node.add_domain("zone-" + std::to_string(i / 2));
    cluster.apply(describe_anew(cluster.state, node, {}));
  }
  CHECK(cluster.rule() == "zone");
  CHECK(cluster.survives().meets(ring::kDomainHeight));
  NodeInfo forgetful = cluster.state.nodes(0);
  forgetful.clear_domain();
  CHECK(describe_anew(cluster.state, forgetful, {}).error().code == Errc::invalid);
}

}  // namespace gabion::metadata::cluster::test
