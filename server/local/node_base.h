// NodeBase is what the parts of this folder work on: a node's identity, threads and drives, and its ways to the cluster.
// NodeOpening fills it in. Once the node has started, the drives and the membership are for executor() alone.
#pragma once

#include <boost/asio/strand.hpp>
#include <boost/asio/thread_pool.hpp>

#include "common/crypto/node_key.h"
#include "common/steered_clock.h"
#include "server/cluster/cluster_layout.h"
#include "server/cluster/cluster_port.h"
#include "server/cluster/local_drives.h"
#include "server/cluster/mark_witnesses.h"
#include "server/cluster/node_metadata.h"
#include "server/cluster/run_marks.h"
#include "server/config/pool_sizes.h"
#include "server/keys/secrets.h"
#include "server/local/kept_membership.h"
#include "server/local/node_audit.h"

namespace gabion::serve {

inline constexpr int kExitConfig = 78;  // EX_CONFIG: a restart does not help

using GetEnv = std::function<const char*(const char*)>;

struct NodeBase {
  Executor executor() { return background.executor(); }
  const metadata::ClusterState& state() const { return membership.record().state(); }
  metadata::Metadata& cluster_metadata() const { return metadata->metadata(); }
  metadata::LocalMetadata* member() const { return metadata->member(); }  // nullptr: this node has no replica
  bool lacks_log(const DriveId& drive) const {
    const auto is_there = [&](const auto& replica) { return replica.drive == drive && replica.healthy; };
    return member() != nullptr && std::ranges::none_of(member()->status().log, is_there);
  }

  const Config& config;
  SteeredClock& clock;
  Rng& rng;
  MetricsRegistry& registry;
  const std::vector<Executor> io;  // the threads that serve requests, of clients and of other nodes

  ClusterId cluster = {};
  NodeId self{};
  NodeKey key = {};
  Secrets secrets = {};
  std::atomic<bool> started{false};

  asio::thread_pool readers{4};
  const Executor key_writes = asio::make_strand(readers.get_executor());
  IoThread background{"background"};
  IoThreads moving{"moving", pool_sizes(config).moving, kMovingNiceness};  // for repair, rebalance and scrub
  IoThread reports{"reports", kMovingNiceness};                            // for usage reports and bills
  LocalDrives drives{config, clock, registry};
  KeptMembership membership{clock, asio::make_strand(readers.get_executor()), key, [this] { return drives.disks_up(); }};
  std::unique_ptr<NodeAudit> audit = {};  // nullptr: there is no audit log
  ClusterPort port{io, moving.executors(), clock, registry};
  std::unique_ptr<MarkWitnesses> witnesses = {};
  std::unique_ptr<NodeMetadata> metadata = {};
  std::unique_ptr<RunMarks> marks = {};
  std::unique_ptr<ClusterLayout> layout = {};
};

}  // namespace gabion::serve
