// The real data path, metadata groups and tier workers, over fake drives and a faulty remote.
#pragma once

#include "maintenance/tiering/worker.h"
#include "metadata/level.h"
#include "tests/sim/tiering/faulty_remote.h"
#include "tests/support/fakes/memory_groups.h"
#include "tests/support/sim/data_world.h"

namespace gabion::test {

struct TierWorld : DataWorld {
  static constexpr std::array<std::string_view, 2> kClasses = {"GLACIER_IR", "GLACIER"};  // the tiers 1 and 2

  explicit TierWorld(std::uint64_t seed) : DataWorld({.seed = seed, .profile = {2, 1}}) {
    metadata::Command command;
    command.mutable_raise_level()->set_level(metadata::kNewestLevel);
    groups.at(0).apply(command);
    command.mutable_set_cluster_state()->mutable_state()->set_level(metadata::kNewestLevel);
    command.mutable_set_cluster_state()->set_expected_version(groups.state().version);
    groups.at(0).apply(command);
    command.mutable_create_bucket()->set_name("b");
    command.mutable_create_bucket()->set_owner("acme");
    bucket = groups.at(0).apply(command).bucket().id();
    set_recalled(false);
  }

  void set_recalled(bool recalled) {
    gateway::data::Placement::Layout layout;
    layout.ring = *placement.view()->ring;
    for (std::size_t i = 0; i < drives.size(); ++i) layout.drives.push_back({drive_id(i), drives[i].get()});
    for (const std::string_view name : kClasses) {
      metadata::Tier& tier = layout.tiers.emplace_back();
      tier.set_id(layout.tiers.size());
      tier.set_storage_class(std::string(name));
      tier.set_bucket("cold");
      tier.set_recalled(recalled);
    }
    placement.update(std::move(layout));
  }

  MemoryGroups groups{world};
  FaultyRemote remote{world};
  metadata::BucketId bucket = 0;
};

// A node that dies after a number of steps. Each command and each request to the remote is two: its effect and its answer.
class TierNode final : rpc::Handler, s3client::Client {
 public:
  explicit TierNode(TierWorld& in, std::uint64_t steps = UINT64_MAX) : in_(in), steps_(steps) { store.core().tiers = &tiers; }
  ~TierNode() override {
    for (tiering::Worker& worker : workers_) in_.world.run(worker.stop());
    if (collector_) in_.world.run(collector_->stop());
    in_.world.run(store.close());
  }

  void lead(Duration tick = std::chrono::seconds(1)) {
    const gateway::data::Collector::CollectorOptions hasty{
        .interval = 5 * tick, .grace = std::chrono::seconds(1), .collects_here = [this] { return is_alive(); }};
    collector_.emplace(store, hasty).start(in_.world.executor());
    for (const metadata::Tier& tier : in_.placement.view()->tiers) {
      const tiering::Worker::Needs needs{store, tiers, ledger, objects_, hasty, [] { return false; }, [] {}, tick};
      workers_.emplace_back(needs, tier.id()).start(in_.world.executor());
    }
  }
  bool is_alive() const { return steps_ != 0; }
  metadata::Metadata& metadata() { return gateway_.metadata(); }

 private:
  bool step() {
    if (is_alive()) --steps_;
    return is_alive();
  }

  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override {
    const bool is_command = method == rpc::Method::metadata_commit;
    if (is_command ? !step() : !is_alive()) co_return Error(Errc::internal, "the node is dead");
    auto reply = co_await in_.groups.handle(ctx, peer, method, std::move(header), std::move(payload));
    if (is_command && !step()) co_return Error(Errc::unknown_outcome, "the node is dead");
    co_return reply;
  }
  task<FaultyRemote::Sent> send(s3client::Request request) override {
    if (!step()) co_return Error(Errc::cancelled, "the node is dead");
    auto sent = co_await in_.remote.send(std::move(request));
    if (!step()) co_return Error(Errc::cancelled, "the node is dead");
    co_return sent;
  }
  task<Result<std::shared_ptr<Client>>> connect() { co_return client; }

  TierWorld& in_;
  std::uint64_t steps_;
  GroupsGateway gateway_{in_.world, *this};

 public:
  const std::shared_ptr<s3client::Client> client{static_cast<Client*>(this), [](Client*) {}};
  gateway::data::BlockStore store{{in_.placement, metadata(), in_.keys, in_.memory, in_.world.clock(), in_.world.rng()},
                                  in_.store.core().options};
  tiering::RemoteTiers tiers{store.core(), [this](Context, const std::string&) { return connect(); }};
  remotes::Ownership ownership{metadata(), in_.world.rng(), 1, {}, nullptr};
  tiering::Ledger ledger{tiers, ownership};

 private:
  OpaqueIds ids_;
  metadata::RecordFollower& records_ = metadata().follower();
  gateway::data::ObjectScrubber objects_{store.core(), records_, ids_};
  std::optional<gateway::data::Collector> collector_;
  std::deque<tiering::Worker> workers_;
};

}  // namespace gabion::test
