// How many rounds of pings a leader runs for reads that arrive while it waits for an answer.
#include "metadata/raft/message.h"
#include "tests/unit/raft/trio.h"

namespace gabion::metadata::test {
namespace {

task<void> read_once(Trio& trio) {
  const auto confirmed = co_await trio.node(1)->raft().read_barrier(trio.soon());
  CHECK(confirmed.has_value());
}

// Ten reads, 2 ms apart, while the followers' answers are held back.
int rounds_of_ten_reads(Trio& trio) {
  int rounds = 0;
  trio.network().set_raft_filter([&rounds](NodeId, NodeId to, const std::string& bytes) {
    rounds += to == NodeId{2} && raft::decode_message(bytes)->kind == raft::Message::Kind::ping ? 1 : 0;
    return true;
  });
  for (const NodeId follower : {NodeId{2}, NodeId{3}}) trio.network().clog(follower, NodeId{1}, 25ms);
  Gate gate;
  for (int i = 0; i < 10; ++i) {
    spawn(trio.world().executor(), gate, "read", read_once(trio));
    trio.world().run_for(2ms);
  }
  trio.world().run(gate.close());
  trio.network().set_raft_filter(nullptr);
  return rounds;
}

}  // namespace

TEST_CASE("read rounds overlap only while the replicas are distant") {
  Trio trio;
  trio.join(2);
  trio.join(3);
  for (const Duration one_way : {Duration(100us), Duration(5ms), Duration(100us)}) {
    trio.network().set_faults({.latency_min = one_way, .latency_max = one_way + 1us});
    for (int second = 0; second < 3; ++second) {
      trio.world().run_for(1s);
      trio.world().run(read_once(trio));
    }
    CHECK(rounds_of_ten_reads(trio) == (one_way < 1ms ? 2 : 10));
  }
}

}  // namespace gabion::metadata::test
