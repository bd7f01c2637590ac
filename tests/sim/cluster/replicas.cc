#include "tests/sim/cluster/replicas.h"

#include <algorithm>
#include <utility>

#include "metadata/remote/rpc.pb.h"

namespace gabion::test {

class Replicas::State final : public metadata::raft::ReplicatedState {
 public:
  State(Replicas& node, metadata::GroupId id) : node_(node), id_(id), applied_(node.options_.drive.persisted[id]) {}

  std::uint64_t applied() const override { return applied_; }

  // A result is the position of the command's reply.
  task<Result<std::vector<std::string>>> apply(std::uint64_t index, std::vector<std::string> commands) override {
    SharedGroup& group = node_.options_.groups.at(id_);
    const auto [first, is_new] = group.first_replies.try_emplace(index, group.replies.size());
    std::vector<std::string> results;
    for (std::string& command : commands) {
      results.push_back(std::to_string(first->second + results.size()));
      if (!is_new) continue;
      auto reply =
          co_await node_.service_.handle({}, {node_.options_.self}, rpc::Method::metadata_commit, std::move(command), {});
      group.replies.push_back(std::move(reply).value());
    }
    applied_ = index;
    co_return results;
  }

  task<Result<std::uint64_t>> persist() override {
    if (!node_.options_.drive.disk.powered()) co_return Error(Errc::unavailable, "the power is off");
    co_return node_.options_.drive.persisted[id_] = applied_;
  }

  task<Result<void>> install(NodeId from, std::uint64_t index, std::function<bool()>) override {
    constexpr std::uint64_t kTransferMsMax = 4000;
    sim::SimWorld& world = node_.options_.world;
    co_await world.clock().sleep(std::chrono::milliseconds(world.rng().below(kTransferMsMax)));
    rpc::Channel& source = *node_.options_.peers.find(from);
    CO_TRY(const rpc::Reply reply, co_await source.call({}, rpc::Method::snapshot_open, std::to_string(id_), {}));
    const std::uint64_t fetched = std::stoull(reply.header);
    if (fetched < index) co_return Error(Errc::unavailable, "the other state is too old");
    applied_ = fetched;
    CO_CHECK(co_await persist());
    co_return Result<void>();
  }

 private:
  Replicas& node_;
  const metadata::GroupId id_;
  std::uint64_t applied_;
};

Replicas::Replicas(Options options)
    : options_(std::move(options)),
      service_([this](metadata::GroupId group) -> metadata::Metadata* { return options_.groups.at(group).state; },
               [this](metadata::GroupId group) { return status(group).leader; }),
      refusal_([](metadata::GroupId) -> metadata::Metadata* { return nullptr; },
               [this](metadata::GroupId group) { return status(group).leader; }) {}

Replicas::~Replicas() = default;

task<void> Replicas::open() {
  const auto opened = co_await run_on(options_.executor, open_groups());
  GABION_CHECK(opened || !options_.drive.disk.powered(), "the replicas open");
}

task<Result<void>> Replicas::open_groups() {
  ReplicaDrive& drive = options_.drive;
  metadata::LogOptions log;
  log.drives.emplace_back(drive.id, &drive.disk, drive.thread.executor());
  log.allow_new = drive.persisted.empty();
  log.segment_bytes = 256 * KiB;
  CO_TRY(log_, co_await metadata::MirroredLog::open(std::move(log), options_.world.rng()));
  metadata::raft::RaftNodeOptions options;
  options.self = options_.self;
  options.executor = options_.executor;
  options.clock = &options_.world.clock();
  options.rng = &options_.world.rng();
  options.log = log_.get();
  options.transport = &options_.transport;
  options.metrics = &metrics_;
  options.entry_memory_bytes = options_.entry_memory_bytes;
  CO_TRY(raft_, co_await metadata::raft::RaftNode::open(std::move(options)));
  for (metadata::GroupId id = 0; id < options_.groups.size(); ++id) {
    const std::vector<NodeId>& voters = options_.groups[id].voters;
    if (std::ranges::count(voters, options_.self) == 0) continue;
    std::vector<metadata::raft::Member> founders;
    founders.reserve(voters.size());
    for (const NodeId voter : voters) founders.push_back({voter});
    if (id != metadata::kRootGroup && !raft_->knows(id)) {
      CO_CHECK(co_await raft_->found(id, std::exchange(founders, {})));
      drive.persisted[id] = metadata::raft::kBaseIndex;
    }
    states_[id] = std::make_unique<State>(*this, id);
    CO_TRY(metadata::raft::RaftGroup* const group, co_await raft_->open_group(id, *states_[id], std::move(founders)));
    groups_[id] = group;
  }
  co_return Result<void>();
}

task<void> Replicas::stop() {
  if (raft_) co_await run_on(options_.executor, raft_->stop());
  if (log_ && options_.drive.disk.powered()) co_await log_->close();
}

void Replicas::receive(NodeId from, metadata::GroupId group, std::string message) {
  if (raft_) raft_->receive(from, group, std::move(message));
}

task<Result<rpc::Reply>> Replicas::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) {
  if (method == rpc::Method::snapshot_open) {
    co_return rpc::Reply{std::to_string(status(static_cast<metadata::GroupId>(std::stoul(header))).applied), {}};
  }
  metadata::Command command;
  metadata::ReadRequest read;
  const bool commits = method == rpc::Method::metadata_commit;
  GABION_CHECK(commits ? command.ParseFromString(header) : read.ParseFromString(header), "nodes send valid requests");
  const metadata::GroupId id = commits ? command.group() : read.group();
  metadata::raft::RaftGroup* const group = find(id);
  if (group == nullptr || !group->status().leads) {
    co_return co_await refusal_.handle(ctx, peer, method, std::move(header), std::move(payload));
  }
  if (commits) {
    CO_TRY(const std::string position, co_await group->propose(ctx, std::move(header), metadata::Purpose::takes_space));
    co_return options_.groups[id].replies.at(std::stoull(position));
  }
  CO_CHECK(co_await group->read_barrier(ctx));
  co_return co_await service_.handle(ctx, peer, method, std::move(header), std::move(payload));
}

metadata::raft::RaftGroup* Replicas::find(metadata::GroupId group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : found->second;
}

metadata::raft::GroupStatus Replicas::status(metadata::GroupId group) const {
  return find(group) == nullptr ? metadata::raft::GroupStatus() : find(group)->status();
}

std::vector<metadata::raft::GroupStatus> Replicas::statuses() const {
  std::vector<metadata::raft::GroupStatus> all;
  all.reserve(groups_.size());
  for (const auto& [id, group] : groups_) all.push_back(group->status());
  return all;
}

}  // namespace gabion::test
