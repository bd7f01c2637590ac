// The authority of a cluster is replaced step by step: at every moment each node believes each other one.
#include <catch2/catch_test_macros.hpp>
#include <map>

#include "common/pki/certificate.h"
#include "server/cluster/authority_change.h"
#include "server/cluster/cluster_setup.h"

namespace gabion::serve {
namespace {

constexpr NodeId n1{1}, n2{2}, n3{3};

struct ChangingCluster {
  ChangingCluster() {
    secrets.master_key = SecretKey::random(rng);
    state.set_cluster_id(std::string(id.raw()));
    for (std::uint32_t node : {1, 2, 3}) state.add_nodes()->set_id(node);
    set_authority(state, pki::Authority::create(id, clock, rng), secrets.master_key, rng);
    for (const NodeId node : {n1, n2, n3}) {
      Membership& membership = members[node];
      membership.set_node(static_cast<std::uint32_t>(node));
      const auto authority = *open_authority(state, secrets.master_key);
      membership.set_key(pki::make_key());
      membership.set_certificate(*authority.issue(*pki::make_request(membership.key()), node, clock, rng));
      membership.set_authority(authority.certificate());
    }
    check();
  }

  // The node hears of the state and does what that asks for; whether it changed the state.
  bool follow(NodeId node) {
    Membership& membership = members[node];
    const metadata::ClusterState heard = state;
    REQUIRE(renew_certificate(heard, secrets, membership, clock, rng).has_value());
    REQUIRE(follows_authority(membership, heard));
    check();
    const bool took = has_step_to_take(heard, node) && take_step(state, heard, node).has_value();
    check();
    return took;
  }

  // All believe all: each authority that a node trusts counts.
  void check() {
    for (const auto& [a, one] : members) {
      for (const auto& [b, other] : members) {
        bool believed = false;
        for (std::size_t at = 0; at != std::string::npos; at = one.authority().find("-----BEGIN", at + 1)) {
          const std::string authority = one.authority().substr(at);
          believed = believed || pki::check_certificate(other.certificate(), authority, clock.wall()).has_value();
        }
        INFO(to_string(a) << " and " << to_string(b));
        CHECK(believed);
      }
    }
  }

  RealClock clock;
  SystemRng rng;
  const ClusterId id = ClusterId::random(rng);
  Secrets secrets;
  metadata::ClusterState state;
  std::map<NodeId, Membership> members;
};

}  // namespace

TEST_CASE("another authority takes over once all trust it, and the old one goes once nobody needs it") {
  ChangingCluster cluster;
  const std::string old = cluster.state.authority_certificate();
  REQUIRE(begin_authority_change(cluster.state, cluster.secrets.master_key, cluster.clock, cluster.rng));
  CHECK(begin_authority_change(cluster.state, cluster.secrets.master_key, cluster.clock, cluster.rng).error().code ==
        Errc::conflict);
  CHECK(cluster.follow(n1));
  CHECK_FALSE(cluster.follow(n1));
  CHECK(cluster.follow(n2));
  CHECK(cluster.state.authority_certificate() == old);  // n3 is away
  CHECK(cluster.follow(n3));
  const std::string fresh = cluster.state.authority_certificate();
  CHECK(fresh != old);
  CHECK(open_authority(cluster.state, cluster.secrets.master_key)->certificate() == fresh);
  CHECK(cluster.follow(n3));
  CHECK(cluster.follow(n1));
  CHECK(cluster.state.has_authority_change());  // n2 has its old certificate still
  CHECK(cluster.follow(n2));
  CHECK_FALSE(cluster.state.has_authority_change());
  for (const NodeId node : {n1, n2, n3}) {
    cluster.follow(node);
    CHECK(cluster.members[node].authority() == fresh);
  }
}

TEST_CASE("a step that is taken late does not count for the next one") {
  ChangingCluster cluster;
  REQUIRE(begin_authority_change(cluster.state, cluster.secrets.master_key, cluster.clock, cluster.rng));
  const metadata::ClusterState heard = cluster.state;
  for (const NodeId node : {n1, n2, n3}) cluster.follow(node);
  CHECK(take_step(cluster.state, heard, n1).error().code == Errc::already_exists);
  CHECK(cluster.state.authority_change().nodes().empty());
}

TEST_CASE("a change goes on when the node that it waits for is removed") {
  ChangingCluster cluster;
  REQUIRE(begin_authority_change(cluster.state, cluster.secrets.master_key, cluster.clock, cluster.rng));
  cluster.follow(n1);
  cluster.follow(n2);
  cluster.state.mutable_nodes()->RemoveLast();
  cluster.members.erase(n3);
  CHECK(cluster.follow(n1));
  CHECK(cluster.follow(n1));
  CHECK(cluster.follow(n2));
  CHECK_FALSE(cluster.state.has_authority_change());
}

TEST_CASE("a node that is alone has no authority to replace") {
  ChangingCluster cluster;
  metadata::ClusterState alone;
  CHECK(begin_authority_change(alone, cluster.secrets.master_key, cluster.clock, cluster.rng).error().code == Errc::not_found);
}

}  // namespace gabion::serve
