// NodeAudit is the audit log of this node (gateway/audit/log.h) with its thread, and whoever gets a copy of it elsewhere. It
// tells operators how the log is and what is in it, on any thread. Everything in the options outlives it.
#pragma once

#include <atomic>
#include <boost/json/object.hpp>
#include <memory>
#include <vector>

#include "common/context.h"
#include "common/curl/client.h"
#include "common/disk/disk.h"
#include "common/metrics.h"
#include "common/net/deadline_sweeper.h"
#include "gateway/audit/log.h"
#include "gateway/audit/shipper.h"
#include "metadata/records.pb.h"
#include "server/cluster/local_drives.h"
#include "server/config/config.h"
#include "server/config/threads.h"

namespace gabion::serve {

struct NodeAuditOptions {
  const Config& config;
  NodeId self{};
  ClusterId cluster;
  SecretKey signing_seed;  // see audit_key.h
  NodeKey key;
  const LocalDrives& drives;
  Executor readers;  // may block
  Clock& clock;
  MetricsRegistry& registry;
};

// NodeAudit::answer() for a node without a log.
task<Result<boost::json::object>> answer_without_log(NodeId self, boost::json::object question);

class NodeAudit {
 public:
  // nullptr when the configuration wants none. Blocks.
  static Result<std::unique_ptr<NodeAudit>> open(NodeAuditOptions options);
  void start();
  task<void> stop();  // returns when all is durable; nothing is recorded any more

  gateway::audit::Log& log() { return *log_; }
  // Moves the log's copies as the drives change. For the executor of the drives.
  void follow_drives(const metadata::ClusterState& state);
  // Any record of group 0 that has changed. A rollback of the cluster is a gap in the log.
  void follow(const metadata::Record& record);
  // What is left to encrypt on the drives. Does not block.
  std::uint64_t plaintext_bytes() const;
  // What `gabion admin audit` asks of a node. Without a "cursor": how the log is. With one, "" for the beginning: a page of its
  // records, of those that "since", "until" (dates) and "tenant" choose. "more" says whether to ask on, from "next".
  task<Result<boost::json::object>> answer(Context ctx, boost::json::object question);

 private:
  explicit NodeAudit(const NodeAuditOptions& options);
  Result<void> open_log();
  Result<void> open_receivers(const std::vector<Disk*>& disks);
  void add_receiver(std::string name, std::unique_ptr<gateway::audit::Receiver> receiver, const std::vector<Disk*>& disks);
  void register_metrics();
  boost::json::object status() const;

  const NodeAuditOptions options_;
  const gateway::audit::SigningKey key_;
  std::unique_ptr<PosixDisk> directory_;  // where one is configured
  std::vector<Disk*> dropped_;            // drives that the cluster no longer had at the start
  std::optional<gateway::audit::LogDisks> followed_;
  std::atomic<WallMicros> rollbacks_through_{options_.clock.wall()};  // earlier ones are in the log
  std::unique_ptr<gateway::audit::Log> log_;
  IoThread writer_{"audit"};  // ends before the log goes

  // All of the sending, on a thread of its own; there is none without receivers.
  std::unique_ptr<net::DeadlineSweeper> sweeper_;
  Gate sweeping_;
  std::unique_ptr<curl::Client> web_;
  std::unique_ptr<gateway::audit::Dialer> dialer_;
  std::vector<std::unique_ptr<gateway::audit::Receiver>> receivers_;
  std::vector<std::unique_ptr<gateway::audit::Shipper>> shippers_;
  std::unique_ptr<IoThread> sender_;
};

}  // namespace gabion::serve
