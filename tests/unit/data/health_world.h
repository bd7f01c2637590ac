// A data path over the real metadata state machine in a simulated world: one node with six fake drives and 4+2.
#pragma once

#include <catch2/catch_test_macros.hpp>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "gateway/aws/checksum.h"
#include "gateway/data/block_store.h"
#include "maintenance/health/health_records.h"
#include "metadata/cluster/classes.h"
#include "metadata/cluster/edit_state.h"
#include "metadata/level.h"
#include "tests/support/fakes/fake_shard_store.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/sim/data_tasks.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/cluster/states.h"

namespace gabion::test {

class FaultyMetadata final : public MemoryMetadata {
 public:
  using MemoryMetadata::MemoryMetadata;
  task<Result<metadata::Object>> version(Context ctx, metadata::BucketId bucket, std::string key, std::string id,
                                         With with) override {
    if (const auto failure = failing.find(key); failure != failing.end()) co_return Error(failure->second, "injected");
    co_return co_await MemoryMetadata::version(ctx, bucket, std::move(key), std::move(id), with);
  }
  std::map<std::string, Errc> failing;  // by key
};

class HealthWorld {
 public:
  explicit HealthWorld(metadata::Level level = metadata::kNewestLevel) {
    log::set_level(log::Level::error);
    for (int i = 0; i < 6; ++i) drives.push_back(std::make_unique<FakeShardStore>(&world.clock(), &world.rng()));
    edit([](metadata::ClusterState& state) { state = metadata::cluster::test::cluster_of(1, 6); });
    if (level != 0) raise_level(level);
    use_profile({4, 2});
    metadata::Command command;
    command.mutable_create_bucket()->set_name("data");
    command.mutable_create_bucket()->set_owner("default");
    bucket = metadata.apply(std::move(command)).bucket().id();
  }
  ~HealthWorld() {
    for (auto& drive : drives) drive->release();
    world.run(store.close());
    world.run(memory.close());
  }

  metadata::ClusterState state() { return world.run(metadata.cluster_state({})).value().state; }
  void edit(const std::function<void(metadata::ClusterState&)>& change) {
    const auto apply = [&](metadata::ClusterState& state) {
      change(state);
      return Result<void>();
    };
    REQUIRE(world.run(metadata::cluster::edit_state(metadata, {}, apply)).has_value());
  }
  void raise_level(metadata::Level level) {
    metadata::Command command;
    command.mutable_raise_level()->set_level(level);
    metadata.apply(std::move(command));
    edit([level](metadata::ClusterState& state) { state.set_level(level); });
  }
  // Of the blocks that are written from now on. The cluster state is not changed.
  void use_profile(erasure::Profile profile) {
    gateway::data::Placement::Layout layout;
    layout.ring = metadata::cluster::test::ring_of(state());
    layout.profile = profile;
    for (std::size_t i = 0; i < drives.size(); ++i) layout.drives.push_back({layout.ring.drives()[i].id, drives[i].get()});
    placement.update(std::move(layout));
  }

  static metadata::Version version_of(const std::string& content) {
    metadata::Version version;
    version.set_size(content.size());
    version.set_etag(md5(as_bytes(content)));
    version.mutable_checksum()->set_algorithm(metadata::CRC32);
    version.mutable_checksum()->set_value(
        gateway::s3::checksum_of(*gateway::s3::checksum_kind(metadata::CRC32), as_bytes(content)));
    return version;
  }
  void put(const std::string& key, const std::string& content, std::optional<metadata::Version> version = {}) {
    commit(key, version.value_or(version_of(content)), write(content));
  }
  metadata::Manifest write(const std::string& content) {
    return world.run(write_all(store, content, content.size(), 100'000)).value().manifest;
  }
  void commit(const std::string& key, metadata::Version version, metadata::Manifest manifest) {
    metadata::Command command;
    metadata::PutObject& put = *command.mutable_put_object();
    put.set_bucket(bucket);
    put.set_key(key);
    *put.mutable_version() = std::move(version);
    *put.mutable_manifest() = std::move(manifest);
    REQUIRE(metadata.apply(std::move(command)).outcome() == metadata::APPLIED);
  }
  void remove(const std::string& key) {
    metadata::Command command;
    command.mutable_delete_object()->set_bucket(bucket);
    command.mutable_delete_object()->set_key(key);
    REQUIRE(metadata.apply(std::move(command)).outcome() == metadata::APPLIED);
  }
  metadata::Object object(const std::string& key) {
    return world.run(metadata.object({}, bucket, key, metadata::Metadata::With::manifest)).value();
  }
  // The first shards of the object's first block.
  void lose_shards(const std::string& key, unsigned count) {
    const BlockId block = gateway::data::block_ref(object(key).manifest, 0, 0)->id;
    for (unsigned shard = 0; shard < count; ++shard) {
      const auto ring = placement.view()->ring;
      drives[ring->row(ring->partition_of(block))[shard]]->lose({block, static_cast<std::uint8_t>(shard)});
    }
  }
  std::string text(std::size_t size) { return random_text(world.rng(), size); }

  sim::SimWorld world{1};
  FaultyMetadata metadata{world.clock()};
  metadata::RecordFollower& records = metadata.follower();
  gateway::data::Placement placement{ring::Ring()};
  std::vector<std::unique_ptr<FakeShardStore>> drives;
  gateway::data::KeyStore keys{SecretKey::random(world.rng()), metadata, world.clock(), world.rng()};
  gateway::data::MemoryBudget memory{world.clock(), 512 * MiB};
  gateway::data::BlockStore store{{placement, metadata, keys, memory, world.clock(), world.rng()}, {}};
  metadata::BucketId bucket = 0;
};

}  // namespace gabion::test
