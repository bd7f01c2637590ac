// A simulated node's replicas of metadata groups. Raft and its log are the server's code. The state of each group exists once, in
// memory: the first replica that learns of a committed command applies it, and a read needs the confirmation of its group.
// One thread. Everything in the options outlives it; stop() before destruction.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "metadata/raft/node.h"
#include "metadata/remote/metadata_service.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/sim/sim_thread.h"

namespace gabion::test {

struct SharedGroup {
  MemoryMetadata* state = nullptr;
  std::vector<NodeId> voters;
  std::deque<rpc::Reply> replies = {};                      // to all commands, in the order of the log
  std::map<std::uint64_t, std::size_t> first_replies = {};  // by the index of the entry
};

// What outlasts a power cut.
struct ReplicaDrive {
  explicit ReplicaDrive(sim::SimWorld& world) : disk(world.rng()), thread(world), id(DriveId::random(world.rng())) {}
  sim::SimDisk disk;
  sim::SimThread thread;
  DriveId id;
  std::map<metadata::GroupId, std::uint64_t> persisted;  // the applied index of each group
};

class Replicas final : public rpc::Handler {
 public:
  struct Options {
    NodeId self{};
    sim::SimWorld& world;
    Executor executor;
    metadata::raft::Transport& transport;
    rpc::Peers& peers;
    ReplicaDrive& drive;
    std::vector<SharedGroup>& groups;  // by number
    std::uint64_t entry_memory_bytes = metadata::raft::RaftNodeOptions().entry_memory_bytes;
  };
  explicit Replicas(Options options);
  ~Replicas() override;

  task<void> open();
  task<void> stop();
  void receive(NodeId from, metadata::GroupId group, std::string message);
  // Method::metadata_commit, metadata_read and snapshot_open.
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

  metadata::raft::RaftGroup* find(metadata::GroupId group) const;
  metadata::raft::GroupStatus status(metadata::GroupId group) const;  // empty while the group is not open
  std::vector<metadata::raft::GroupStatus> statuses() const;

 private:
  class State;

  task<Result<void>> open_groups();

  const Options options_;
  metadata::GroupMetrics metrics_;
  metadata::MetadataService service_, refusal_;
  std::map<metadata::GroupId, std::unique_ptr<State>> states_;
  std::unique_ptr<metadata::MirroredLog> log_;
  std::unique_ptr<metadata::raft::RaftNode> raft_;
  std::map<metadata::GroupId, metadata::raft::RaftGroup*> groups_;
};

}  // namespace gabion::test
