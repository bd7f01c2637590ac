#include "server/cluster/cluster_port.h"

#include "common/check.h"
#include "common/log.h"
#include "common/rpc/dial.h"
#include "metadata/level.h"
#include "server/config/addresses.h"
#include "server/config/descriptors.h"

namespace gabion::serve {

static_assert(rpc::kProtocolVersion == rpc::kOldestProtocolVersion + metadata::kNewestLevel - metadata::kOldestServedLevel);

void Gatekeeper::set_nodes(const metadata::ClusterState& state) {
  std::set<NodeId> nodes;
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (!node.fenced()) nodes.insert(NodeId{node.id()});
  }
  const std::lock_guard lock(mutex_);
  nodes_ = std::move(nodes);
  newest_ = NodeId{state.last_node()};
  recovered_ = state.recovered_us() != 0;
}

Error node_removed() {
  return {Errc::denied, "this node was removed from its cluster; empty its drives to use them again",
          {.reason = std::string(kRemoved)}};
}

std::set<NodeId> Gatekeeper::callers() const {
  const std::lock_guard lock(mutex_);
  return callers_;
}

Result<void> Gatekeeper::check(NodeId node) const {
  const std::lock_guard lock(mutex_);
  if (node == NodeId{} || nodes_.empty() || nodes_.contains(node)) return {};
  // One that has just joined is newer than all that this node has heard of: it comes again.
  if (node > newest_) return Error(Errc::unavailable, to_string(node) + " is not yet known to this node");
  const std::string removed = to_string(node) + " was removed from the cluster";
  if (recovered_) return Error(Errc::denied, fmt::format("{}, or {}", removed, kFencedSuffix), {.reason = std::string(kFenced)});
  return Error(Errc::denied, removed, {.reason = std::string(kRemoved)});
}

task<Result<rpc::Reply>> Gatekeeper::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) {
  if (is_closed_) {
    const std::lock_guard lock(mutex_);
    callers_.insert(peer.node);
    co_return Error(Errc::unavailable, "this node does not serve now");
  }
  // Clients of a node that was removed are to ask another gateway: to them it is one that does not work.
  if (const auto known = check(peer.node); !known) co_return known.error().as(Errc::unavailable);
  co_return co_await inner_.handle(ctx, peer, method, std::move(header), std::move(payload));
}

ClusterPort::ClusterPort(std::vector<Executor> threads, std::vector<Executor> moving, Clock& clock, MetricsRegistry& registry)
    : threads_(std::move(threads)), moving_(std::move(moving)), clock_(clock) {
  metrics_.register_with(registry, "");
}

ClusterPort::~ClusterPort() = default;

rpc::PeerTable* ClusterPort::table() const {
  const std::lock_guard lock(mutex_);
  return peers_.get();
}

bool ClusterPort::connected() const { return table() != nullptr; }

Result<void> ClusterPort::connect(rpc::Identity self, net::NodeCredentials credentials) {
  GABION_CHECK(!connected(), "a node connects to its cluster once");
  TRY(tls_, net::MutualTls::make(std::move(credentials), clock_));
  self.oldest_version = &oldest_version_;
  self_ = self;
  rpc::PeerTableOptions options;
  options.self = self;
  options.tls = tls_;
  options.background = moving_;
  auto peers = std::make_unique<rpc::PeerTable>(threads_, clock_, std::move(options), metrics_);
  peers->start();
  const std::lock_guard lock(mutex_);
  peers_ = std::move(peers);
  return {};
}

Result<void> ClusterPort::listen(const net::ListenAddress& address) {
  GABION_CHECK(connected(), "a node listens after it knows who it is");
  if (server_) return Error(Errc::already_exists, "this node is already listening on its cluster port");
  rpc::ServerOptions options;
  options.address = address;
  options.max_greeting = cluster_handshakes_max(threads_.size());
  options.self = self_;
  options.tls = tls_;
  options.background = moving_;
  auto server = std::make_unique<rpc::RpcServer>(threads_, clock_, gatekeeper_, std::move(options), metrics_);
  TRY(port_, server->start());
  server_ = std::move(server);
  return {};
}

Result<void> ClusterPort::replace(net::NodeCredentials credentials) {
  GABION_CHECK(tls_ != nullptr, "a standalone node has no certificate");
  return tls_->replace(std::move(credentials));
}

void ClusterPort::set_peers(const metadata::ClusterState& state) {
  if (state.level() >= metadata::kNewestLevel) oldest_version_ = rpc::kProtocolVersion;
  rpc::PeerTable* const peers = table();
  if (peers == nullptr) return;
  gatekeeper_.set_nodes(state);
  std::vector<rpc::PeerAddress> addresses;
  for (const metadata::NodeInfo& node : state.nodes()) {
    if (node.fenced()) continue;
    auto address = peer_address(NodeId{node.id()}, address_of(node));
    if (address) {
      addresses.push_back(*std::move(address));
    } else {
      LOG(error, "cluster", "a node has an invalid address", field("node", node.id()),
          field("error", address.error().message));
    }
  }
  peers->set_peers(std::move(addresses));
}

std::string ClusterPort::address_of(const metadata::NodeInfo& node) const {
  const std::lock_guard lock(mutex_);
  const auto found = redirects_.find({NodeId{node.id()}, node.address()});
  return found == redirects_.end() ? node.address() : found->second;
}

void ClusterPort::redirect(NodeId node, std::string stale, std::string found) {
  const std::lock_guard lock(mutex_);
  redirects_[{node, std::move(stale)}] = std::move(found);
}

task<bool> ClusterPort::answers_at(NodeId node, std::string address) {
  const auto to = peer_address(node, address);
  if (!to) co_return false;
  net::DeadlineSweeper sweeper(clock_, std::chrono::milliseconds(100));
  net::ThreadMutualTls tls(*tls_);
  rpc::Dialer dialer{clock_, sweeper, tls, self_};
  Gate sweeping;
  spawn(co_await asio::this_coro::executor, sweeping, "deadline sweeper", sweeper.run());
  const bool answers = (co_await rpc::dial(dialer, *to, clock_.now() + std::chrono::seconds(1))).has_value();
  sweeper.stop();
  co_await sweeping.close();
  co_return answers;
}

rpc::Channel* ClusterPort::find(NodeId node) {
  rpc::PeerTable* const peers = table();
  return peers == nullptr ? nullptr : peers->find(node);
}

task<rpc::ProbeResult> ClusterPort::probe(NodeId node) {
  rpc::PeerTable* const peers = table();
  if (peers == nullptr) co_return rpc::ProbeResult::no_connection;
  co_return co_await peers->probe(node);
}

task<void> ClusterPort::stop(Duration grace) {
  if (server_) co_await server_->stop(grace);
  if (rpc::PeerTable* const peers = table()) co_await peers->stop();
}

}  // namespace gabion::serve
