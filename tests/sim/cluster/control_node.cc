#include "tests/sim/cluster/control_node.h"

#include <algorithm>
#include <utility>

#include "common/rpc/frame.h"

namespace gabion::test {

void ControlWorld::count(const std::string& kind, NodeId from, NodeId to, std::size_t bytes) {
  if (from == to) return;
  for (Traffic* const traffic : {&by_kind[kind], &by_node[from], &by_node[to]}) {
    ++traffic->messages;
    traffic->bytes += rpc::kFrameHeadBytes + bytes;
  }
}

// A channel that counts.
class ControlNode::Line final : public rpc::Channel {
 public:
  Line(ControlWorld& shared, NodeId from, NodeId to) : shared_(shared), from_(from), to_(to) {}

  task<Result<rpc::Reply>> call(Context ctx, rpc::Method method, std::string header, std::vector<Bytes> payload) override {
    const bool reads = method == rpc::Method::metadata_read;
    const std::string kind = method == rpc::Method::heartbeat ? "heartbeats" : reads ? "reads" : "commands";
    shared_.count(kind, from_, to_, header.size());
    auto reply = co_await channel().call(ctx, method, std::move(header), std::move(payload));
    if (reply) shared_.count(kind, to_, from_, reply->header.size() + reply->payload.size());
    co_return reply;
  }
  void post(rpc::Method method, std::string header, std::vector<Bytes> payload) override {
    shared_.count("other", from_, to_, header.size());
    channel().post(method, std::move(header), std::move(payload));
  }

 private:
  rpc::Channel& channel() { return *shared_.network.peers(from_).find(to_); }
  ControlWorld& shared_;
  const NodeId from_, to_;
};

ControlNode::ControlNode(ControlWorld& shared, NodeId self)
    : shared_(shared),
      self_(self),
      drive_(shared.world),
      replicas_({self, shared.world, shared.world.executor(), *this, *this, drive_, shared.groups}) {
  metadata::RoutedMetadataOptions options;
  options.group = [this](metadata::GroupId group) -> metadata::ClusterMetadata& { return way_to(group); };
  options.clock = &shared_.world.clock();
  options.rng = &shared_.world.rng();
  routed_ = std::make_unique<metadata::RoutedMetadata>(std::move(options));
}

ControlNode::~ControlNode() = default;

rpc::Channel* ControlNode::find(NodeId node) {
  auto& line = lines_[node];
  if (!line) line = std::make_unique<Line>(shared_, self_, node);
  return line.get();
}

void ControlNode::send(NodeId to, metadata::GroupId group, std::string message) {
  shared_.count("raft", self_, to, sizeof group + message.size());
  shared_.network.transport(self_).send(to, group, std::move(message));
}

metadata::ClusterMetadata& ControlNode::way_to(metadata::GroupId group) {
  auto& way = ways_[group];
  if (way) return *way;
  metadata::ClusterMetadataOptions options;
  options.group = group;
  options.self = self_;
  options.peers = this;
  options.clock = &shared_.world.clock();
  options.rng = &shared_.world.rng();
  way = std::make_unique<metadata::ClusterMetadata>(std::move(options));
  way->set_members(shared_.groups.at(group).voters);
  return *way;
}

task<Result<rpc::Reply>> ControlNode::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) {
  if (method == rpc::Method::heartbeat) {
    if (!controller_) co_return Error(Errc::unavailable, "the node is starting");
    co_return co_await controller_->handle(ctx, peer, method, std::move(header), std::move(payload));
  }
  metadata::Command command;
  const bool sets_rings = method == rpc::Method::metadata_commit && command.ParseFromString(header) && command.has_set_rings();
  auto reply = co_await replicas_.handle(ctx, peer, method, std::move(header), std::move(payload));
  if (sets_rings && reply && reply->header.empty()) shared_.told_of_ring.insert(command.group());
  co_return reply;
}

task<void> ControlNode::start() {
  sim::SimWorld& world = shared_.world;
  if (metadata::cluster::find_node(shared_.state, self_)->metadata()) co_await replicas_.open();
  const auto receive = [this](NodeId from, metadata::GroupId group, std::string message) {
    replicas_.receive(from, group, std::move(message));
  };
  shared_.network.attach(self_, world.executor(), receive, this);
  if (replicas_.find(metadata::kRootGroup) != nullptr) {
    metadata::cluster::ControllerOptions options;
    options.self = self_;
    options.metadata = routed_.get();
    options.leader = [this] { return replicas_.status(metadata::kRootGroup).leader; };
    options.clock = &world.clock();
    options.rng = &world.rng();
    controller_ = std::make_unique<metadata::cluster::Controller>(std::move(options));
    controller_->start(world.executor());
  }
  metadata::cluster::AgentOptions options;
  options.self = self_;
  options.metadata = routed_.get();
  options.leader = [this] { return way_to(metadata::kRootGroup).leader(); };
  options.peers = this;
  options.controller = controller_.get();
  options.hints = shared_.hints ? &routed_->hints() : nullptr;
  options.clock = &world.clock();
  options.report = [this] { return report(); };
  options.state_changed = [this](metadata::Metadata::VersionedClusterState current) { return follow(std::move(current)); };
  agent_ = std::make_unique<metadata::cluster::Agent>(std::move(options));
  agent_->start(world.executor());
}

task<void> ControlNode::follow(metadata::Metadata::VersionedClusterState current) {
  routed_->follow(current);
  co_return;
}

// With figures as large as those of real drives.
task<metadata::cluster::Heartbeat> ControlNode::report() {
  constexpr std::uint64_t kTerabytes = std::uint64_t{10} << 40;
  metadata::cluster::Heartbeat heartbeat;
  heartbeat.set_ring_epoch(shared_.state.ring_epoch());
  for (const metadata::DriveInfo& drive : shared_.state.drives()) {
    if (NodeId{drive.node()} != self_) continue;
    metadata::cluster::DriveReport& report = *heartbeat.add_drives();
    report.set_id(drive.id());
    report.set_total_bytes(2 * kTerabytes);
    report.set_available_bytes(kTerabytes);
    report.set_shard_bytes(kTerabytes);
    report.set_shards(kTerabytes >> 18);
    report.set_machine(std::string(36, 'm'));
    report.set_file_system(2049);
    report.set_device("sda");
  }
  for (const metadata::raft::GroupStatus& status : replicas_.statuses()) {
    if (!status.leads) continue;
    metadata::cluster::GroupReport& report = *heartbeat.add_groups();
    report.set_group(status.group);
    report.set_term(status.term);
    report.set_last_index(status.last_index);
    report.set_committed(status.committed);
    report.set_applied(status.applied);
    report.set_quiet_since(shared_.states[status.group]->quiet_since());
    report.set_no_repairs(true);
    for (const metadata::raft::Member& member : status.members) {
      auto& listed = *report.add_members();
      listed.set_node(static_cast<std::uint32_t>(member.node));
      listed.set_matched(status.last_index);
    }
  }
  co_return heartbeat;
}

void ControlNode::start_following(const std::string& tenant) {
  sim::SimWorld& world = shared_.world;
  keys_ = std::make_unique<gateway::data::KeyStore>(shared_.master_key, *routed_, world.clock(), world.rng());
  keys_->start(world.executor());
  gateway::iam::Directory::Options accounts;
  accounts.metadata = routed_.get();
  accounts.master = shared_.master_key;
  accounts.clock = &world.clock();
  accounts.executor = world.executor();
  accounts_ = std::make_unique<gateway::iam::Directory>(std::move(accounts));
  accounts_->start();
  gateway::limits::Subject subject;
  subject.id = tenant;
  subject.limits.set_objects(1'000'000);
  subject.counters = std::make_shared<gateway::limits::Counters>();
  subjects_ = std::make_shared<gateway::limits::Subjects>();
  subjects_->tenants[tenant] = std::make_shared<const gateway::limits::Subject>(std::move(subject));
  gateway::limits::Readings::Options readings;
  readings.metadata = routed_.get();
  readings.clock = &world.clock();
  readings.executor = world.executor();
  readings.subjects = [this] { return subjects_; };
  readings_ = std::make_unique<gateway::limits::Readings>(std::move(readings));
  readings_->start();
  const auto leads = [this] { return controller_ != nullptr && controller_->leads(); };
  expirer_ = std::make_unique<gateway::upkeep::Expirer>(*routed_, world.clock(), 0, leads);
  expirer_->start(world.executor());
}

std::uint64_t ControlNode::objects_counted() const {
  return subjects_->tenants.begin()->second->counters->stored.told().value_or(gateway::limits::Amount()).objects;
}

task<void> ControlNode::stop_following() {
  co_await readings_->stop();
  co_await expirer_->stop();
  co_await accounts_->stop();
  co_await keys_->stop();
  co_await agent_->stop();
  if (controller_) co_await controller_->stop();
}

task<void> ControlNode::stop() {
  shared_.network.disconnect(self_);
  co_await replicas_.stop();
  co_await shared_.network.drained(self_);
}

}  // namespace gabion::test
