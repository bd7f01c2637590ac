// Storage classes of a cluster: which there are, what they make of the ring, and what is refused.
#include "metadata/cluster/classes.h"

#include <catch2/catch_test_macros.hpp>

#include "metadata/cluster/fence.h"
#include "metadata/cluster/narrowing.h"
#include "tests/unit/cluster/states.h"

namespace gabion::metadata::cluster::test {
namespace {

using erasure::Profile;

// Until nothing is left to do.
void settle(ClusterState& state) {
  for (int i = 0; i < 5; ++i) {
    finish_jobs(state);
    REQUIRE(drop_fenced(state, state.ring_epoch()).has_value());
    REQUIRE(carry_on_narrowing(state, {}).has_value());
  }
}

ClusterState with_class(ClusterState state, const std::string& name, Profile profile) {
  auto change = set_class(std::move(state), name, profile, {});
  REQUIRE(change.has_value());
  settle(change->state);
  return std::move(change->state);
}

}  // namespace

TEST_CASE("REDUCED_REDUNDANCY survives one loss less than STANDARD, unless a node would be one too many") {
  struct Case {
    unsigned nodes, drives_each;
    Profile standard, reduced;
  };
  for (const Case& c : {Case{1, 1, {1, 0}, {1, 0}}, Case{1, 2, {1, 1}, {1, 1}}, Case{1, 6, {4, 2}, {4, 1}},
                        Case{6, 1, {4, 2}, {4, 1}}, Case{2, 3, {2, 2}, {2, 2}}, Case{3, 2, {4, 2}, {4, 2}}}) {
    CAPTURE(c.nodes, c.drives_each);
    const ClusterState state = cluster_of(c.nodes, c.drives_each, c.standard);
    CHECK(classes_of(state).size() == 1);
    CHECK(classes_of(state).at("REDUCED_REDUNDANCY") == c.reduced);
  }
}

TEST_CASE("the ring is as wide as the widest class, and becomes narrower when drives go and nothing needs it any more") {
  ClusterState state;
  state.set_data_shards(4);
  state.set_parity_shards(2);
  state = found(std::move(state), node_info(), drive_infos(1, 12), {}).value().state;
  settle(state);
  REQUIRE(ring_of(state).width() == 6);
  const auto defined = set_class(state, "STANDARD_IA", {8, 3}, {});
  REQUIRE(defined.has_value());
  CHECK(defined->plan.summary == "set storage class STANDARD_IA to 8+3");
  CHECK(ring_of(defined->state).width() == 11);
  state = defined->state;
  settle(state);
  CHECK(set_class(state, "STANDARD_IA", {8, 3}, {})->state.SerializeAsString() == state.SerializeAsString());
  // New blocks are narrow at once; the ring waits until somebody needs it.
  const auto refused = drain_drive(drain_drive(state, drive_id(1), {})->state, drive_id(2), {});
  REQUIRE(refused.has_error());
  CHECK(refused.error().code == Errc::denied);
  CHECK(refused.error().message.find("STANDARD_IA is 8+3") != std::string::npos);
  state = with_class(state, "STANDARD_IA", {6, 2});
  CHECK(ring_of(state).width() == 11);
  CHECK_FALSE(state.has_narrowing());
  state = drain_drive(state, drive_id(1), {})->state;
  settle(state);
  const auto drained = drain_drive(state, drive_id(2), {});
  REQUIRE(drained.has_value());
  CHECK(drained->state.has_narrowing());
  CHECK(drained->plan.summary.starts_with("re-encode the blocks that are wider than their storage class"));
  state = drained->state;
  // What is 6+2 would be left in a ring that is narrower.
  CHECK(set_class(state, "STANDARD_IA", {4, 2}, {}).error().code == Errc::conflict);
  CHECK(remove_class(state, "STANDARD_IA", {}).error().code == Errc::conflict);
  settle(state);
  CHECK(ring_of(state).width() == 8);
  CHECK(find_drive(state, drive_id(2))->draining());
}

TEST_CASE("classes are defined by their names, in order, and removed again") {
  ClusterState state = cluster_of(6, 1, Profile{4, 2});
  settle(state);
  for (const char* name : {"STANDARD_IA", "GLACIER_IR", "REDUCED_REDUNDANCY", "GLACIER_IR"}) {
    state = with_class(state, name, {3, 3});
  }
  REQUIRE(state.classes_size() == 3);
  CHECK(state.classes(0).name() == "GLACIER_IR");
  CHECK(state.classes(2).name() == "STANDARD_IA");
  CHECK(classes_of(state).at("REDUCED_REDUNDANCY") == Profile{3, 3});
  state = remove_class(state, "REDUCED_REDUNDANCY", {})->state;
  CHECK(classes_of(state).at("REDUCED_REDUNDANCY") == Profile{4, 1});
  CHECK(remove_class(state, "ONEZONE_IA", {}).error().code == Errc::not_found);
  for (const char* name : {"STANDARD", "GLACIER", "fast", ""}) {
    CHECK(set_class(state, name, {4, 2}, {}).error().code == Errc::invalid);
  }
  CHECK(set_class(state, "STANDARD_IA", {5, 2}, {}).error().code == Errc::denied);  // seven drives
}

}  // namespace gabion::metadata::cluster::test
