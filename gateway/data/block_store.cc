#include "gateway/data/block_store.h"

#include <algorithm>
#include <map>

#include "gateway/data/block_reader.h"
#include "gateway/data/block_writer.h"
#include "gateway/data/compressing_writer.h"
#include "gateway/data/decompressing_reader.h"
#include "gateway/data/deduplicating_writer.h"
#include "gateway/data/group_walk.h"
#include "gateway/data/shard_presence.h"
#include "metadata/compressed.h"
#include "metadata/tiers.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kLookupsAtOnce = 64;  // an object may be made of thousands of pieces

// The part of slice `slice`, which begins at byte `begin` of the whole, that lies within [offset, end) of the whole.
std::optional<ReadSource> clip(const metadata::Slice& slice, std::uint64_t begin, std::uint64_t offset,
                               std::uint64_t end) {
  const std::uint64_t from = std::max(begin, offset);
  const std::uint64_t to = std::min(begin + slice.length(), end);
  if (from >= to) return std::nullopt;
  ReadSource source;
  source.id = slice.manifest();
  source.offset = slice.offset() + (from - begin);
  source.length = to - from;
  return source;
}

// The parts of a manifest's slices that hold [offset, offset + length), without their manifests.
std::deque<ReadSource> clipped_slices(const metadata::Manifest& manifest, std::uint64_t offset, std::uint64_t length) {
  std::deque<ReadSource> leaves;
  std::uint64_t begin = 0;
  for (const metadata::Slice& slice : manifest.slices()) {
    if (auto leaf = clip(slice, begin, offset, offset + length)) leaves.push_back(*std::move(leaf));
    begin += slice.length();
  }
  return leaves;
}

bool is_compressed_source(const ReadSource& source) { return metadata::is_compressed(source.manifest); }

// Of a manifest that has its bytes in itself: nothing is to be pinned, fetched or read ahead.
class InlineReader final : public Reader {
 public:
  explicit InlineReader(Result<Bytes> bytes) : bytes_(std::move(bytes)) {}
  task<Result<Bytes>> next() override { co_return bytes_ ? std::exchange(bytes_, Bytes()) : bytes_; }

 private:
  Result<Bytes> bytes_;
};

}  // namespace

BlockStore::BlockStore(const Dependencies& dependencies, Options options) : core_(dependencies, std::move(options)) {
  GABION_CHECK(core_.options.fetch_bytes % kSegmentBytes == 0 && core_.options.fetch_bytes >= kSegmentBytes,
               "fetches are whole segments");
}

task<Result<std::unique_ptr<Writer>>> BlockStore::write(Context ctx, std::string tenant,
                                                        std::optional<std::uint64_t> size_hint, std::string storage_class) {
  CO_TRY(auto key, co_await core_.deps.keys.new_data_key(ctx, std::move(tenant)));
  std::unique_ptr<Writer> writer = std::make_unique<BlockWriter>(core_, ctx, size_hint, std::move(key), std::move(storage_class));
  co_return writer;
}

task<Result<std::unique_ptr<Writer>>> BlockStore::write_compressed(Context ctx, std::string tenant,
                                                                   std::optional<std::uint64_t> size_hint,
                                                                   std::string storage_class, std::string account) {
  if (size_hint && *size_hint <= kInlineMax) {
    co_return co_await write(ctx, std::move(tenant), size_hint, std::move(storage_class));
  }
  CO_TRY(auto key, co_await core_.deps.keys.new_data_key(ctx, std::move(tenant)));
  co_return co_await compressing_writer(ctx, size_hint, std::move(key), std::move(storage_class), std::move(account));
}

task<Result<std::unique_ptr<Writer>>> BlockStore::compressing_writer(Context ctx, std::optional<std::uint64_t> size_hint,
                                                                     KeyStore::DataKey key, std::string storage_class,
                                                                     std::string account) {
  CO_TRY(auto grant, co_await frame_memory_.acquire(ctx, CompressingWriter::memory_for(size_hint)));
  std::unique_ptr<Writer> writer = std::make_unique<CompressingWriter>(
      core_, ctx, size_hint, std::move(key), std::move(storage_class), std::move(account), std::move(grant));
  co_return writer;
}

task<Result<std::unique_ptr<Writer>>> BlockStore::write_anew(Context ctx, metadata::GroupId group, metadata::Manifest manifest,
                                                             std::uint64_t offset, std::uint64_t length,
                                                             std::string storage_class) {
  std::deque<ReadSource> leaves = clipped_slices(manifest, offset, length);
  CO_CHECK(co_await find_manifests(ctx, group, leaves));
  if (leaves.empty()) leaves.emplace_back().manifest = std::move(manifest);
  CO_TRY(auto key, co_await core_.deps.keys.new_data_key_beside(ctx, leaves.front().manifest.wrapped_key()));
  const auto compressed = std::ranges::find_if(leaves, is_compressed_source);
  if (compressed != leaves.end() && length > kInlineMax) {
    co_return co_await compressing_writer(ctx, length, std::move(key), std::move(storage_class),
                                          compressed->manifest.compressed_for());
  }
  std::unique_ptr<Writer> writer = std::make_unique<BlockWriter>(core_, ctx, length, std::move(key), std::move(storage_class));
  co_return writer;
}

task<Result<std::unique_ptr<Writer>>> BlockStore::write_deduplicated(Context ctx, std::string tenant,
                                                                     std::optional<std::uint64_t> size_hint,
                                                                     std::string storage_class, DeduplicationScope scope) {
  if (size_hint && *size_hint <= kUndeduplicatedMax) {
    if (scope.compress) {
      co_return co_await write_compressed(ctx, std::move(tenant), size_hint, std::move(storage_class), std::move(scope.domain));
    }
    co_return co_await write(ctx, std::move(tenant), size_hint, std::move(storage_class));
  }
  // Not the bucket's key but the one above it: other buckets will share the pieces.
  if (!scope.within_bucket) tenant = tenant.substr(0, tenant.find('#'));
  CO_TRY(const SecretKey secret, co_await core_.deps.keys.fingerprint_secret(ctx, tenant));
  std::unique_ptr<Writer> writer = std::make_unique<DeduplicatingWriter>(*this, ctx, size_hint, std::move(tenant), secret,
                                                                         std::move(storage_class), std::move(scope));
  co_return writer;
}

task<Result<std::unique_ptr<Reader>>> BlockStore::read_for(KeyStore::Use use, Context ctx, metadata::GroupId group,
                                                           metadata::ManifestId id, metadata::Manifest manifest,
                                                           std::uint64_t offset, std::uint64_t length) {
  if (offset > manifest.size() || length > manifest.size() - offset) {
    co_return Error(Errc::invalid, "the range to read lies outside the object");
  }
  if (length != 0 && manifest.slices().empty() && !manifest.inline_data().empty()) {
    CO_TRY(const SecretKey key, co_await core_.deps.keys.open_data_key(ctx, manifest.wrapped_key(), use));
    co_return std::unique_ptr<Reader>(std::make_unique<InlineReader>(read_inline(manifest, key, offset, length)));
  }
  std::deque<ReadSource> sources;
  std::vector<Pins::Pin> pins;
  // Pinned before anything is looked up, so that the collector cannot come in between.
  pins.push_back(core_.pins.pin(id));
  if (manifest.slices().empty()) {
    if (length != 0) sources.push_back({id, std::move(manifest), offset, length, {}});
  } else {
    std::uint64_t begin = 0;
    for (const metadata::Slice& slice : manifest.slices()) {
      if (auto source = clip(slice, begin, offset, offset + length)) {
        pins.push_back(core_.pins.pin(source->id));
        sources.push_back(std::move(*source));
      }
      begin += slice.length();
    }
    if (begin != manifest.size()) co_return Error(Errc::corrupt, "a manifest's slices do not add up to its size");
    CO_CHECK(co_await find_manifests(ctx, group, sources));
  }
  // At once, too: by the time the last one is read its wrapping may be by a version that was destroyed after a rotation.
  for (ReadSource& source : sources) {
    CO_TRY(source.key, co_await core_.deps.keys.open_data_key(ctx, source.manifest.wrapped_key(), use));
  }
  if (std::ranges::any_of(sources, is_compressed_source)) {
    co_return co_await read_compressed(core_, frame_memory_, ctx, std::move(sources), std::move(pins), use);
  }
  std::unique_ptr<Reader> reader = std::make_unique<BlockReader>(core_, ctx, std::move(sources), std::move(pins), use);
  co_return reader;
}

task<Result<std::vector<metadata::WrappedAnew>>> BlockStore::wrap_for_others(
    Context ctx, metadata::GroupId group, metadata::ManifestId id, metadata::Manifest manifest, std::uint64_t offset,
    std::uint64_t length) {
  std::map<metadata::ManifestId, std::string> wrapped;
  if (manifest.slices().empty()) wrapped.emplace(id, std::move(*manifest.mutable_wrapped_key()));
  std::uint64_t begin = 0;
  for (const metadata::Slice& slice : manifest.slices()) {
    if (clip(slice, begin, offset, offset + length) && !wrapped.contains(slice.manifest())) {
      CO_TRY(auto leaf, co_await find_manifest(ctx, group, slice.manifest()));
      wrapped.emplace(slice.manifest(), std::move(*leaf.mutable_wrapped_key()));
    }
    begin += slice.length();
  }
  std::vector<metadata::WrappedAnew> out;
  for (auto& [which, key] : wrapped) {
    CO_TRY(auto anew, co_await core_.deps.keys.wrap_for_others(ctx, std::move(key)));
    if (!anew) continue;
    out.emplace_back().set_manifest(which);
    out.back().set_key(*std::move(anew));
  }
  co_return out;
}

task<bool> BlockStore::is_shareable(Context ctx, metadata::GroupId group, metadata::ManifestId id, metadata::Manifest manifest,
                                    std::uint64_t offset, std::uint64_t length) {
  if (manifest.slices().empty()) co_return co_await is_safe_to_share(core_, ctx, id, manifest, ShardCheck::listed);
  std::deque<ReadSource> leaves = clipped_slices(manifest, offset, length);
  // A source that is gone makes the command that shares it fail.
  if (const auto found = co_await find_manifests(ctx, group, leaves); !found) co_return found.error().code == Errc::not_found;
  for (const ReadSource& leaf : leaves) {
    if (!co_await is_safe_to_share(core_, ctx, leaf.id, leaf.manifest, ShardCheck::listed)) co_return false;
  }
  co_return true;
}

// All before the first is read: once the object is deleted these can no longer be looked up.
task<Result<void>> BlockStore::find_manifests(Context ctx, metadata::GroupId group, std::deque<ReadSource>& sources) {
  for (std::size_t next = 0; next < sources.size();) {
    std::vector<task<Result<metadata::Manifest>>> lookups;
    for (std::size_t i = next; i < sources.size() && lookups.size() < kLookupsAtOnce; ++i) {
      lookups.push_back(find_manifest(ctx, group, sources[i].id));
    }
    for (auto& found : co_await gather(std::move(lookups))) {
      CO_TRY(sources[next].manifest, std::move(found));
      ++next;
    }
  }
  co_return Result<void>();
}

// A split may have moved the object, and this with it, to another group since it was looked up.
task<Result<metadata::Manifest>> BlockStore::find_manifest(Context ctx, metadata::GroupId group, metadata::ManifestId id) {
  auto found = co_await core_.deps.metadata.manifest(ctx, group, id);
  if (found || found.error().code != Errc::not_found) co_return found;
  GroupWalk groups(core_.deps.metadata);
  for (;;) {
    CO_TRY(const auto other, co_await groups.next(ctx));
    if (!other) co_return found;
    if (*other == group) continue;
    auto there = co_await core_.deps.metadata.manifest(ctx, *other, id);
    if (there || there.error().code != Errc::not_found) co_return there;
  }
}

std::uint64_t BlockStore::tier_of(std::string_view name) const {
  const auto view = core_.deps.placement.view();
  const metadata::Tier* const tier = metadata::tier_of_class(view->tiers, name);
  return tier == nullptr || tier->recalled() ? 0 : tier->id();
}

task<void> BlockStore::close() {
  co_await core_.gate.close();
  co_await frame_memory_.close();
  co_await core_.tier_memory.close();
  co_await core_.alarms.close();
}

}  // namespace gabion::gateway::data
