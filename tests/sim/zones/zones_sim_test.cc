// Clusters of 3 to 60 nodes grow, shrink and fail in a seeded order. After each step every domain is removed in turn, and an
// independent count says whether objects stay readable, the quorum holds, and health tells the truth.
// GABION_SIM_SEEDS runs more seeds.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators_range.hpp>

#include "common/rng.h"
#include "server/admin/health/cluster_health.h"
#include "server/admin/health/redundancy.h"
#include "tests/sim/zones/outage_count.h"
#include "tests/support/sim/seeds.h"

namespace gabion::sim::zones {
namespace {

constexpr std::array<int, 8> kSizes = {3, 6, 9, 12, 7, 16, 21, 60};
constexpr int kChangesAtFullSize = 8;

class Walk {
 public:
  explicit Walk(int seed)
      : rng_(static_cast<std::uint64_t>(seed)),
        size_(kSizes[static_cast<std::size_t>(seed) % kSizes.size()]),
        zones_(std::array<unsigned, 6>{3, 3, 3, 4, 2, 1}[rng_.below(6)]),
        racks_(zones_ < 3 || rng_.below(3) == 0 ? 2 + static_cast<unsigned>(rng_.below(2)) : 0),
        drives_(1 + static_cast<unsigned>(rng_.below(size_ > 20 ? 2 : 4))),
        order_(static_cast<Order>(rng_.below(3))),
        is_unequal_(rng_.below(2) == 0),
        model_(next_machine()) {}

  void run() {
    for (int changes = 0; changes < kChangesAtFullSize;) {
      const int nodes = model_.state.nodes_size();
      const bool is_full = nodes >= size_ || changes != 0;
      changes += is_full ? 1 : 0;
      if (nodes < 3 || rng_.below(is_full ? 4 : 6) < (is_full ? 1 : 5))
        grow();
      else
        change();
    }
    CHECK(static_cast<double>(model_.moved) <= 1.1 * static_cast<double>(model_.minimum));
  }

 private:
  enum class Order { in_turn, zone_by_zone, at_random };

  Machine next_machine() {
    const unsigned number = machines_++;
    std::uint64_t zone = std::min(rng_.below(zones_), rng_.below(zones_ + 1));
    if (order_ == Order::in_turn) zone = number % zones_;
    if (order_ == Order::zone_by_zone) zone = number * zones_ / static_cast<unsigned>(size_) % zones_;
    Machine machine{{fmt::format("zone-{}", zone)}, true, drives_};
    if (racks_ != 0) machine.domain.push_back(fmt::format("rack-{}", rng_.below(racks_)));
    if (!is_unequal_) return machine;
    machine.metadata = number < 3 || rng_.below(4) != 0;
    machine.drives = 1 + static_cast<unsigned>(rng_.below(drives_ + 1));
    machine.weight = 100 << rng_.below(3);
    return machine;
  }

  const metadata::NodeInfo& any_node() {
    return model_.state.nodes(static_cast<int>(rng_.below(static_cast<std::uint64_t>(model_.state.nodes_size()))));
  }

  // An operator keeps three metadata nodes.
  bool may_leave(const std::set<NodeId>& nodes) const {
    const auto stays = [&](const metadata::NodeInfo& node) { return node.metadata() && !nodes.contains(NodeId{node.id()}); };
    return std::ranges::count_if(model_.state.nodes(), stays) >= 3;
  }

  // Only reaching the rule may cost something else, and never a drive.
  void grow() {
    const OutageCount before(model_);
    const erasure::Profile code = standard();
    const bool adds_drive = is_unequal_ && rng_.below(4) == 0;
    INFO((adds_drive ? "a drive is added" : "a node joins"));
    REQUIRE((adds_drive ? model_.add_drive(NodeId{any_node().id()}, 400) : model_.join(next_machine())));
    const OutageCount after(model_);
    CHECK(standard().parity >= code.parity);
    const std::size_t rule = after.rule_depth();
    const bool was_below = before.data_failures(rule) == 0;
    for (std::size_t depth = 1; depth <= after.node_depth(); ++depth) {
      CAPTURE(depth, erasure::to_string(code), erasure::to_string(standard()));
      CHECK(after.data_failures(depth) >= std::min(before.data_failures(depth), was_below ? int{depth >= rule} : 99));
    }
    check();
  }

  void change() {
    const OutageCount count(model_);
    const auto domains = count.domains(1 + rng_.below(count.node_depth()));
    const std::set<NodeId>& domain = domains[rng_.below(domains.size())];
    const metadata::NodeInfo node = any_node();
    const std::uint64_t what = rng_.below(4);
    CAPTURE(what, node.id());
    if (what == 0 && may_leave(domain) && domain.size() * 3 <= static_cast<std::size_t>(model_.state.nodes_size())) {
      model_.retire({domain.begin(), domain.end()});
    } else if (what == 1 && may_leave({NodeId{node.id()}}) && count.has_quorum({NodeId{node.id()}})) {
      if (model_.lose(NodeId{node.id()})) check();
      REQUIRE(model_.join({{node.domain().begin(), node.domain().end()}, node.metadata(), drives_}));
    } else if (count.has_quorum(domain) && count.is_readable(domain)) {
      switch_off(count, domain);
    }
    check();
  }

  void switch_off(const OutageCount& before, const std::set<NodeId>& domain) {
    const std::size_t rule = before.rule_depth();
    const bool met_rule = before.data_failures(rule) > 0;
    const auto smallest = before.domains(std::max<std::size_t>(before.node_depth() - 1, 1));
    const bool is_whole = std::ranges::any_of(smallest, [&](const auto& nodes) { return std::ranges::includes(domain, nodes); });
    if (!model_.wait_out(domain)) return;
    const OutageCount after(model_);
    CHECK(after.has_quorum(domain));
    if (is_whole && met_rule) CHECK(after.data_failures(rule) > 0);
    REQUIRE(model_.take_back(domain));
    if (met_rule) CHECK(OutageCount(model_).data_failures(rule) > 0);
  }

  erasure::Profile standard() const { return {model_.state.data_shards(), model_.state.parity_shards()}; }

  void check() {
    CAPTURE(model_.state.nodes_size(), erasure::to_string(standard()));
    if (model_.state.nodes_size() < 3) return;
    check_placement(OutageCount(model_));  // first, as a rebalance would hide a placement below the rule
    rebalance_if_advised();
    const OutageCount count(model_);
    check_health(count);
    if (count.data_failures(count.rule_depth()) > 0) return;
    // The layout has changed too much for the code to follow by itself. The command that health names has to work.
    const bool could = count.could_survive(standard(), count.rule_depth());
    if (!could) CHECK_FALSE((standard().parity == 3 && count.could_survive({6, 3}, count.rule_depth())));
    if (rng_.below(3) != 0) return;
    REQUIRE(model_.choose_automatic_code());
    CHECK(OutageCount(model_).data_failures(count.rule_depth()) > 0);
  }

  // Rarely, a change meets the rule but leaves room for more. The rebalance that health then names has to end the warning.
  void rebalance_if_advised() {
    const auto advises = [](const serve::Problem& problem) { return problem.code == "DATA_POORLY_SPREAD"; };
    if (std::ranges::none_of(serve::problems(model_.view()), advises)) return;
    CHECK(++rebalances_ == 1);
    REQUIRE(model_.rebalance());
    CHECK(std::ranges::none_of(serve::problems(model_.view()), advises));
  }

  void check_placement(const OutageCount& count) const {
    for (const std::size_t depth : {count.rule_depth(), count.node_depth()}) {
      for (const std::set<NodeId>& domain : count.domains(depth)) {
        CAPTURE(depth, domain);
        if (count.metadata_domains(depth) >= 3) CHECK(count.has_quorum(domain));
        for (const erasure::Profile code : model_.stored) {
          if (count.could_survive(code, depth)) CHECK(count.is_readable(code, domain));
        }
      }
    }
  }

  void check_health(const OutageCount& count) const {
    const serve::ClusterView view = model_.view();
    const std::string safety = serve::redundancy_text(view, serve::redundancy_of(view));
    const std::string survived = safety.substr(0, safety.find(", but"));
    CAPTURE(safety);
    for (std::size_t depth = 1; depth <= count.node_depth(); ++depth) {
      const auto serves = [&](const std::set<NodeId>& down) { return count.is_readable(down) && count.has_quorum(down); };
      const bool survives = std::ranges::all_of(count.domains(depth), serves);
      const char* const noun = depth == count.node_depth() ? "1 node" : depth == 1 ? "1 zone" : "1 rack";
      CHECK((survived.find(noun) != std::string::npos) == survives);
      if (depth == count.rule_depth()) CHECK(serve::problems(view).empty() == survives);
    }
  }

  SeededRng rng_;
  const int size_;
  const unsigned zones_, racks_, drives_;
  const Order order_;
  const bool is_unequal_;
  unsigned machines_ = 0, rebalances_ = 0;
  ClusterModel model_;
};

}  // namespace

TEST_CASE("after any joins, drains, failures and replacements, the cluster survives what health says, and meets the rule") {
  // A walk of 60 nodes takes several times as long as the seven others together, so only a longer run reaches it.
  const std::uint64_t seeds = test::number_from("GABION_SIM_SEEDS", 7 * test::number_from("GABION_SIM_FACTOR", 1));
  const int seed = GENERATE_COPY(Catch::Generators::range(0, static_cast<int>(seeds)));
  CAPTURE(seed);
  Walk(seed).run();
}

}  // namespace gabion::sim::zones
