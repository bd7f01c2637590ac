// ClusterPort is what connects this node with the others: the port at which they ask, and the channels on which it asks them.
// Closed until open(); a node that is alone never opens it, and knows no peers. Handlers are added to the router before that.
// find() and set_peers() are thread-safe; the rest is called by whoever composes the node. stop() before destruction.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <vector>

#include "common/metrics.h"
#include "common/reasons.h"
#include "common/rpc/client.h"
#include "common/rpc/router.h"
#include "common/rpc/server.h"
#include "metadata/records.pb.h"

namespace gabion::serve {

inline constexpr std::string_view kFencedSuffix = "was fenced off when the metadata was recovered without it";

// How a node reports that the others refuse it with the reason kRemoved. For kFenced, see fence_watch.h.
Error node_removed();

// Lets only nodes of the cluster through: the certificate of one that was removed is good for up to a year. Strangers are let
// through, as they may only join. Thread-safe.
class Gatekeeper final : public rpc::Handler {
 public:
  explicit Gatekeeper(rpc::Handler& inner) : inner_(inner) {}
  void set_nodes(const metadata::ClusterState& state);
  // Before the port listens: every call is unavailable, and only its caller is recorded.
  void close() { is_closed_ = true; }
  std::set<NodeId> callers() const;
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

 private:
  // The refusal, or a value when the node may ask.
  Result<void> check(NodeId node) const;

  rpc::Handler& inner_;
  mutable std::mutex mutex_;
  std::set<NodeId> nodes_;  // empty: not known yet
  NodeId newest_{};         // that ever joined
  bool recovered_ = false;  // from one metadata member, at some time
  bool is_closed_ = false;
  std::set<NodeId> callers_;
};

class ClusterPort final : public rpc::Peers {
 public:
  // One executor for each thread, each an io_context that one thread runs. What `moving` asks of others, which is much and not
  // urgent, has connections of its own, which `moving` there serves: nothing that clients wait for is behind it.
  ClusterPort(std::vector<Executor> threads, std::vector<Executor> moving, Clock& clock, MetricsRegistry& registry);
  ~ClusterPort() override;

  rpc::Router& router() { return router_; }
  Gatekeeper& gatekeeper() { return gatekeeper_; }
  // Begins to connect to others, and to listen: the second only when all handlers can answer.
  Result<void> connect(rpc::Identity self, net::NodeCredentials credentials);
  Result<void> listen(const net::ListenAddress& address);
  bool connected() const;
  std::uint16_t port() const { return port_; }  // 0: not listening
  // The node's certificate was renewed.
  Result<void> replace(net::NodeCredentials credentials);

  // Who the others are and where, as the cluster's state says. Before connect() it does nothing.
  void set_peers(const metadata::ClusterState& state);
  rpc::Channel* find(NodeId node) override;
  task<rpc::ProbeResult> probe(NodeId node);
  // Whether that node of this cluster answers there within a second. After connect().
  task<bool> answers_at(NodeId node, std::string address);
  // From the next set_peers() on, the node is reached at `found` for as long as the state says `stale`.
  void redirect(NodeId node, std::string stale, std::string found);

  task<void> stop(Duration grace);

 private:
  rpc::PeerTable* table() const;
  std::string address_of(const metadata::NodeInfo& node) const;

  const std::vector<Executor> threads_;
  const std::vector<Executor> moving_;
  Clock& clock_;
  rpc::RpcMetrics metrics_;
  rpc::Router router_;
  Gatekeeper gatekeeper_{router_};
  std::atomic<std::uint16_t> oldest_version_{rpc::kOldestProtocolVersion};
  rpc::Identity self_;
  std::shared_ptr<net::MutualTls> tls_;
  std::unique_ptr<rpc::RpcServer> server_;
  std::uint16_t port_ = 0;
  mutable std::mutex mutex_;
  std::map<std::pair<NodeId, std::string>, std::string> redirects_;  // guarded by mutex_
  std::unique_ptr<rpc::PeerTable> peers_;  // made once, then kept; the pointer is guarded by mutex_
};

}  // namespace gabion::serve
