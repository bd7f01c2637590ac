// What the control traffic of a cluster costs. The large size takes minutes, and runs only when it is named:
//   cluster_sim_test "[large]"
#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "metadata/cluster/ring_change.h"
#include "metadata/cluster/splits.h"
#include "metadata/level.h"
#include "tests/sim/cluster/control_node.h"

namespace gabion::test {
namespace {

struct ControlShape {
  std::uint32_t nodes = 0, metadata_nodes = 0, drives_per_node = 0, groups = 0;
  bool hints = true;
};

// Each group has one bucket, and all belong to one tenant, which has a quota.
class ControlCluster {
 public:
  ControlCluster(ControlShape shape, Duration warm_up) : shape_(shape) {
    log::set_level(log::Level::off);
    shared.hints = shape.hints;
    describe_nodes();
    make_groups();
    for (std::uint32_t node = 1; node <= shape.nodes; ++node)
      nodes.push_back(std::make_unique<ControlNode>(shared, NodeId{node}));
    for (const auto& node : nodes) shared.world.run(node->start());
    shared.world.run_for(std::chrono::seconds(8));
    for (const auto& node : nodes) node->start_following("acme");
    shared.world.run_for(warm_up);
  }
  ~ControlCluster() {
    Gate stopping;
    for (const auto& node : nodes) spawn(shared.world.executor(), stopping, "stop", node->stop_following());
    shared.world.run(stopping.close());
    for (const auto& node : nodes) shared.world.run(node->stop());
  }

  // Counts the traffic of so many seconds. In each, one node writes an object to each of `written` groups.
  void measure(unsigned seconds, std::uint32_t written) {
    shared.by_kind.clear();
    shared.by_node.clear();
    seconds_ = seconds;
    Gate writers;
    for (unsigned second = 0; second < seconds; ++second) {
      for (std::uint32_t group = 0; group < written; ++group) spawn(shared.world.executor(), writers, "write", write(group));
      shared.world.run_for(std::chrono::seconds(1));
    }
    shared.world.run(writers.close());
  }
  std::uint64_t per_second(const std::string& kind) { return shared.by_kind[kind].messages / seconds_; }
  std::string table() const {
    std::string out = fmt::format("{:<14}{:>12}{:>12}\n", "", "messages/s", "bytes/s");
    const auto add = [&](std::string_view name, const Traffic& traffic) {
      out += fmt::format("{:<14}{:>12}{:>12}\n", name, traffic.messages / seconds_, traffic.bytes / seconds_);
    };
    Traffic total, busiest;
    for (const auto& [kind, traffic] : shared.by_kind) {
      add(kind, traffic);
      total = {total.messages + traffic.messages, total.bytes + traffic.bytes};
    }
    for (const auto& [node, traffic] : shared.by_node) {
      busiest = {std::max(busiest.messages, traffic.messages), std::max(busiest.bytes, traffic.bytes)};
    }
    add("total", total);
    add("busiest node", busiest);
    return out;
  }

  ControlWorld shared;
  std::vector<std::unique_ptr<ControlNode>> nodes;
  std::uint64_t objects = 0;  // that were written

 private:
  void describe_nodes() {
    metadata::ClusterState state;
    state.set_level(metadata::kNewestLevel);
    state.set_data_shards(4);
    state.set_parity_shards(2);
    for (std::uint32_t id = 1; id <= shape_.nodes; ++id) {
      metadata::NodeInfo& node = *state.add_nodes();
      node.set_id(id);
      node.set_address(fmt::format("node-{}.example.com:9002", id));
      node.set_metadata(id <= shape_.metadata_nodes);
      node.set_gateway(true);
      node.set_chunkserver(true);
      for (std::uint32_t number = 1; number <= shape_.drives_per_node; ++number) {
        metadata::DriveInfo& drive = *state.add_drives();
        drive.set_id(std::string(DriveId::random(shared.world.rng()).raw()));
        drive.set_node(id);
        drive.set_path(fmt::format("/srv/gabion/disk{}", number));
        drive.set_weight(2048);  // the GiB that its node reports
      }
    }
    shared.state = metadata::cluster::with_ring({}, std::move(state), "found", {}).value().state;
  }

  void make_groups() {
    Clock& clock = shared.world.clock();
    MemoryMetadata& root = *shared.states.emplace_back(std::make_unique<MemoryMetadata>(clock));
    metadata::Command command;
    command.mutable_raise_level()->set_level(metadata::kNewestLevel);
    root.apply(command);
    metadata::Record& record = *command.mutable_change_records()->add_records();
    record.set_key("any");
    record.set_value("record");
    root.apply(command);
    command.mutable_create_bucket()->set_owner("acme");
    for (std::uint32_t group = 0; group < shape_.groups; ++group) {
      command.mutable_create_bucket()->set_name(fmt::format("acme:bucket-{}", group));
      buckets_.push_back(root.apply(command).bucket().id());
    }
    for (std::uint32_t group = 0; group < shape_.groups; ++group) add_range(group);
    for (std::uint32_t group = 0; group < shape_.groups; ++group) shared.groups[group].state = shared.states[group].get();
    *command.mutable_set_cluster_state()->mutable_state() = shared.state;
    REQUIRE(root.apply(command).outcome() == metadata::APPLIED);
  }

  void add_range(std::uint32_t group) {
    metadata::RangeInfo& range = *shared.state.add_ranges();
    range.set_group(group);
    auto& members = shared.groups.emplace_back().voters;
    for (std::uint32_t i = 0; i < 3; ++i) members.push_back(NodeId{(3 * group + i) % shape_.metadata_nodes + 1});
    std::ranges::sort(members);
    for (const NodeId member : members) range.add_members(static_cast<std::uint32_t>(member));
    if (group == metadata::kRootGroup) return;
    range.set_start(metadata::cluster::boundary_at(buckets_[group], {}));
    range.set_parent(group - 1);
    MemoryMetadata& parent = *shared.states.back();
    parent.on_split = [this](const metadata::SplitRange&, std::shared_ptr<metadata::MemoryImage> image) {
      shared.states.push_back(std::make_unique<MemoryMetadata>(shared.world.clock(), std::move(image)));
    };
    metadata::Command command;
    command.mutable_split_range()->set_at(range.start());
    command.mutable_split_range()->set_child(group);
    REQUIRE(parent.apply(command).outcome() == metadata::APPLIED);
    command.mutable_trim_range()->set_limit(1000);
    for (MemoryMetadata* const half : {&parent, shared.states.back().get()}) {
      while (half->apply(command).more()) {
      }
    }
  }

  task<void> write(std::uint32_t group) {
    metadata::Command command;
    command.mutable_put_object()->set_bucket(buckets_[group]);
    command.mutable_put_object()->set_key(fmt::format("object-{}", ++objects));
    command.mutable_put_object()->mutable_version()->set_etag(std::string(16, 'e'));
    const auto result = co_await nodes.back()->metadata().commit(Context(), std::move(command));
    CHECK((result && result->outcome() == metadata::APPLIED));
  }

  const ControlShape shape_;
  std::vector<metadata::BucketId> buckets_;  // by group
  unsigned seconds_ = 1;
};

}  // namespace

TEST_CASE("nodes ask no idle group, and still learn what others write") {
  constexpr std::uint64_t kExpirerAndController = 2 * (48 / 3 + 5 + 4);  // messages a second, at most
  ControlShape shape{.nodes = 9, .metadata_nodes = 6, .drives_per_node = 1, .groups = 48};
  {
    ControlCluster cluster(shape, std::chrono::seconds(12));
    CHECK(cluster.shared.told_of_ring.size() == shape.groups - 1);
    cluster.measure(6, 0);
    INFO(cluster.table());
    CHECK(cluster.per_second("reads") <= kExpirerAndController);
    cluster.measure(3, 4);
    cluster.measure(6, 0);
    for (const auto& node : cluster.nodes) CHECK(node->objects_counted() == 12);
  }
  shape.hints = false;
  ControlCluster polling(shape, std::chrono::seconds(12));
  polling.measure(6, 0);
  CHECK(polling.per_second("reads") > 5 * kExpirerAndController);
}

TEST_CASE("the control traffic of 200 nodes and 1,024 groups", "[.large]") {
  const ControlShape shape{.nodes = 200, .metadata_nodes = 64, .drives_per_node = 12, .groups = 1024};
  ControlCluster cluster(shape, std::chrono::seconds(72));  // the first sweep of the quotas is followed by a minute's rest
  CHECK(cluster.shared.told_of_ring.size() == shape.groups - 1);
  const ring::Ring ring = ring::Ring::decode(cluster.shared.state.ring()).value();
  fmt::print("state of {} bytes; ring of {} partitions, imbalance {:.3f}\n", cluster.shared.state.ByteSizeLong(),
             ring.partitions(), ring::quality(ring).imbalance);
  cluster.measure(9, 0);
  fmt::print("idle\n{}", cluster.table());
  cluster.measure(21, 64);
  fmt::print("64 groups are written to\n{}", cluster.table());
  CHECK(cluster.nodes.front()->objects_counted() != 0);
}

}  // namespace gabion::test
