// A node whose log has only its reserved space left.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "metadata/raft/node.h"
#include "tests/sim/metadata/quiet.h"
#include "tests/support/sim/sim.h"

namespace gabion::metadata::raft {
namespace {

class SlowlyFlushedState final : public ReplicatedState {
 public:
  explicit SlowlyFlushedState(Clock& clock) : clock_(clock) {}

  std::uint64_t applied() const override { return applied_; }
  task<Result<std::vector<std::string>>> apply(std::uint64_t index, std::vector<std::string> commands) override {
    applied_ = index;
    co_return std::vector<std::string>(commands.size());
  }
  task<Result<std::uint64_t>> persist() override {
    const std::uint64_t index = applied_;
    co_await clock_.sleep(std::chrono::seconds(2));
    co_return index;
  }
  task<Result<void>> install(NodeId, std::uint64_t, std::function<bool()>) override {
    co_return Error(Errc::internal, "there is no other member");
  }

 private:
  Clock& clock_;
  std::uint64_t applied_ = 0;
};

TEST_CASE("deletes on a full drive wait for a slow checkpoint") {
  const bool is_freed_space_taken = GENERATE(false, true);
  metadata::test::be_quiet();
  sim::SimWorld world(1);
  sim::SimDisk disk(world.rng());
  LogOptions log_options;
  log_options.drives.emplace_back(DriveId::random(world.rng()), &disk, world.executor());
  log_options.allow_new = true;
  std::uint64_t capacity = 2 * log_options.segment_bytes + MiB;
  disk.set_capacity(capacity);
  const auto log = world.run(MirroredLog::open(std::move(log_options), world.rng())).value();

  SlowlyFlushedState state(world.clock());
  GroupMetrics metrics;
  RaftNodeOptions options;
  options.self = NodeId{1};
  options.executor = world.executor();
  options.clock = &world.clock();
  options.rng = &world.rng();
  options.log = log.get();
  options.metrics = &metrics;
  const auto node = world.run(RaftNode::open(options)).value();
  RaftGroup* const group = world.run(node->open_group(0, state, {{options.self}})).value();

  for (int number = 0; number < 40; ++number) {
    CAPTURE(is_freed_space_taken, number);
    CHECK(world.run(group->propose(Context(), std::string(1'000'000, 'x'), Purpose::frees_space)).has_value());
    if (!is_freed_space_taken) continue;
    // Between two deletes a checkpoint ends, and the ballast or another program takes what is free.
    world.run_for(std::chrono::seconds(3));
    capacity -= disk.space()->available_bytes;
    disk.set_capacity(capacity);
  }
  world.run(node->stop());
  world.run(log->close());
}

}  // namespace
}  // namespace gabion::metadata::raft
