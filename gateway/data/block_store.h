// BlockStore is the DataStore over shard stores: it makes the writers and readers and holds what they share. Thread-safe;
// each writer and reader runs on the executor of the task that asked for it. Sealing and coding run on that thread too.
// All dependencies outlive it. Call close(), when no writer or reader is left, before destruction; the executors of
// their tasks run until it has returned.
#pragma once

#include <deque>
#include <memory>

#include "gateway/data/core.h"
#include "gateway/data/frame_memory.h"
#include "gateway/data/wrong_versions.h"

namespace gabion::gateway::data {

struct ReadSource;

class BlockStore final : public DataStore {
 public:
  BlockStore(const Dependencies& dependencies, Options options);

  task<Result<std::unique_ptr<Writer>>> write(Context ctx, std::string tenant, std::optional<std::uint64_t> size_hint,
                                              std::string storage_class = {}) override;
  task<Result<std::unique_ptr<Writer>>> write_compressed(Context ctx, std::string tenant, std::optional<std::uint64_t> size_hint,
                                                         std::string storage_class, std::string account) override;
  task<Result<std::unique_ptr<Writer>>> write_anew(Context ctx, metadata::GroupId group, metadata::Manifest manifest,
                                                   std::uint64_t offset, std::uint64_t length,
                                                   std::string storage_class) override;
  task<Result<std::unique_ptr<Writer>>> write_deduplicated(Context ctx, std::string tenant,
                                                           std::optional<std::uint64_t> size_hint, std::string storage_class,
                                                           DeduplicationScope scope) override;
  bool has_class(std::string_view name) const override { return core_.deps.placement.view()->classes.contains(name); }
  std::uint64_t tier_of(std::string_view name) const override;
  task<Result<std::unique_ptr<Reader>>> read(Context ctx, metadata::GroupId group, metadata::ManifestId id,
                                             metadata::Manifest manifest, std::uint64_t offset, std::uint64_t length) override {
    return read_for(KeyStore::Use::clients, ctx, group, id, std::move(manifest), offset, length);
  }
  task<Result<std::unique_ptr<Reader>>> read_for_upkeep(Context ctx, metadata::GroupId group, metadata::ManifestId id,
                                                        metadata::Manifest manifest, std::uint64_t offset,
                                                        std::uint64_t length) override {
    return read_for(KeyStore::Use::upkeep, ctx, group, id, std::move(manifest), offset, length);
  }
  task<Result<std::vector<metadata::WrappedAnew>>> wrap_for_others(Context ctx, metadata::GroupId group, metadata::ManifestId id,
                                                                   metadata::Manifest manifest, std::uint64_t offset,
                                                                   std::uint64_t length) override;
  task<bool> is_shareable(Context ctx, metadata::GroupId group, metadata::ManifestId id, metadata::Manifest manifest,
                          std::uint64_t offset, std::uint64_t length) override;
  // Waits for reads and writes that nobody waits for any more.
  task<void> close();

  // For Repairer and Collector, and for registering the metrics.
  Core& core() { return core_; }
  WrongVersions& wrong_versions() { return wrong_versions_; }
  bool is_known_wrong(const metadata::Version& version) const override { return wrong_versions_.contains(version); }
  // In `group`, or in the one that a split has moved it to.
  task<Result<metadata::Manifest>> find_manifest(Context ctx, metadata::GroupId group, metadata::ManifestId id);

 private:
  task<Result<std::unique_ptr<Writer>>> compressing_writer(Context ctx, std::optional<std::uint64_t> size_hint,
                                                           KeyStore::DataKey key, std::string storage_class, std::string account);
  task<Result<std::unique_ptr<Reader>>> read_for(KeyStore::Use use, Context ctx, metadata::GroupId group, metadata::ManifestId id,
                                                 metadata::Manifest manifest, std::uint64_t offset, std::uint64_t length);
  task<Result<void>> find_manifests(Context ctx, metadata::GroupId group, std::deque<ReadSource>& sources);

  Core core_;
  WrongVersions wrong_versions_;
  FrameMemory frame_memory_{core_.deps.clock, core_.deps.memory};
};

}  // namespace gabion::gateway::data
