#include "maintenance/scrub/object_check.h"

#include <fmt/format.h>

#include "gateway/data/block_reader.h"
#include "gateway/data/block_reads.h"
#include "gateway/data/frame_codec.h"
#include "maintenance/scrub/object_digests.h"

namespace gabion::gateway::data {
namespace {

using State = ObjectVerdict::State;

// One attempt. Its steps return an error to end it; `verdict_` is set when that error is a finding about the object.
class ObjectAttempt {
 public:
  ObjectAttempt(Core& core, Context ctx, MayContinue may_continue)
      : core_(core), ctx_(ctx), may_continue_(std::move(may_continue)) {}

  task<Result<ObjectVerdict>> run(ObjectName name) {
    auto object = co_await core_.deps.metadata.version(ctx_, name.bucket, std::move(name.key), std::move(name.version_id),
                                                       metadata::Metadata::With::manifest);
    if (object ? object->version.delete_marker() : object.error().code == Errc::not_found) co_return ObjectVerdict();
    Result<void> done;
    if (object)
      done = co_await verify(*object);
    else
      done = metadata_failure(object.error());
    if (!verdict_) co_return done.error();
    if (object) {
      verdict_->sequence = object->version.sequence();
      verdict_->size = object->version.size();
      if (verdict_->damage == DAMAGE_MISMATCH && !object->version.checksum().value().empty()) {
        verdict_->wrong_manifest = object->version.manifest();
        verdict_->etag = object->version.etag();
      }
    }
    co_return *std::move(verdict_);
  }

 private:
  Error conclude(State state, Damage damage = DAMAGE_UNAVAILABLE, std::string reason = {}) {
    verdict_ = ObjectVerdict{state, damage, reason, 0, 0};
    return {Errc::corrupt, std::move(reason)};
  }
  Error metadata_failure(const Error& error) {
    if (!is_damaged_row(error) && error.code != Errc::not_found) return error;
    return conclude(State::damaged, DAMAGE_CORRUPT, "its metadata is damaged: " + error.message);
  }
  Error data_failure(const Error& error) {
    if (error.code == Errc::exhausted || error.code == Errc::cancelled) return error;
    const bool may_pass = error.code == Errc::unavailable || error.code == Errc::deadline;
    return conclude(State::damaged, may_pass ? DAMAGE_UNAVAILABLE : DAMAGE_CORRUPT, error.message);
  }

  // A drive that the cluster marked out by itself may return with the shards that are lacking.
  task<Result<void>> block_failure(BlockRef block, Error error) {
    if (error.code == Errc::corrupt && block.tier == 0 && core_.deps.placement.view()->shards_lost(block.id) != 0) {
      CO_TRY(const auto current, co_await core_.deps.metadata.cluster_state(ctx_));
      if (!current.state.awaited_nodes().empty() || !current.state.awaited_drives().empty()) {
        error = error.within("it has shards on a drive that was marked out").as(Errc::unavailable);
      }
    }
    co_return data_failure(error);
  }

  task<Result<void>> verify(const metadata::Object& object) {
    const metadata::Manifest& manifest = object.manifest;
    const Pins::Pin pin = core_.pins.pin(object.version.manifest());
    std::uint64_t stored = manifest.slices().empty() ? manifest.size() : 0;
    for (const metadata::Slice& slice : manifest.slices()) stored += slice.length();
    if (stored != object.version.size() || stored != manifest.size()) {
      co_return conclude(State::damaged, DAMAGE_MISMATCH,
                         fmt::format("its size is {} bytes, but {} are stored", object.version.size(), stored));
    }
    digests_.emplace(object.version, manifest);
    if (manifest.slices().empty()) CO_CHECK(co_await read_leaf(object.version.manifest(), manifest, 0, stored));
    for (const metadata::Slice& slice : manifest.slices()) {
      const Pins::Pin leaf_pin = core_.pins.pin(slice.manifest());
      auto leaf = co_await core_.deps.metadata.manifest(ctx_, object.group, slice.manifest());
      if (!leaf) co_return metadata_failure(leaf.error());
      CO_CHECK(co_await read_leaf(slice.manifest(), *std::move(leaf), slice.offset(), slice.length()));
    }
    const ObjectDigests::Comparison comparison = digests_->finish();
    switch (comparison.match) {
      case ObjectDigests::Match::yes: conclude(State::verified); break;
      case ObjectDigests::Match::nothing_to_compare: conclude(State::decrypted); break;
      case ObjectDigests::Match::checksum_only: conclude(State::damaged, DAMAGE_SUSPECT, comparison.reason); break;
      case ObjectDigests::Match::no: conclude(State::damaged, DAMAGE_MISMATCH, comparison.reason); break;
    }
    co_return Result<void>();
  }

  task<Result<void>> read_leaf(metadata::ManifestId id, metadata::Manifest leaf, std::uint64_t offset, std::uint64_t length) {
    if (length == 0) co_return Result<void>();
    const auto key = co_await core_.deps.keys.open_data_key(ctx_, leaf.wrapped_key(), KeyStore::Use::upkeep);
    if (core_.deps.keys.is_destroyed(leaf.wrapped_key())) co_return conclude(State::key_destroyed);
    if (!key) co_return data_failure(key.error().within("its data key cannot be opened"));
    if (!leaf.inline_data().empty()) {
      const auto plain = read_inline(leaf, *key, offset, length);
      if (!plain) co_return data_failure(plain.error().within("it does not decrypt"));
      co_await core_.pace.take(length);
      digests_->update(plain->view());
      co_return Result<void>();
    }
    if (const auto valid = check_manifest(leaf); !valid) co_return data_failure(valid.error());
    auto decoder = RangeDecoder::open(leaf, *key, offset, length);
    if (!decoder) co_return data_failure(decoder.error());
    offset = decoder->stored_offset();
    length = decoder->stored_length();
    const auto open = std::make_shared<OpenManifest>(id, std::move(leaf), *key);
    for (int i = 0; length != 0; ++i) {
      const auto block = block_ref(open->manifest, id, i);
      if (!block) co_return data_failure(block.error());
      const std::uint64_t begin = std::min<std::uint64_t>(offset, block->length);
      const std::uint64_t end = std::min<std::uint64_t>(offset + length, block->length);
      CO_CHECK(co_await read_block(open, *block, begin, end, *decoder));
      offset -= begin;
      length -= end - begin;
    }
    co_return Result<void>();
  }

  // Bytes [begin, end) of the block, which are the next that the decoder expects.
  task<Result<void>> read_block(std::shared_ptr<OpenManifest> open, BlockRef block, std::uint64_t begin, std::uint64_t end,
                                RangeDecoder& decoder) {
    const std::uint64_t fetch = block.tier != 0 ? kBlockBytes : core_.options.fetch_bytes;
    while (begin < end) {
      const bool wanted = co_await may_continue_();
      if (!wanted) co_return Error(Errc::cancelled, "the verification was interrupted");
      const std::uint64_t stop = std::min(end, (begin / fetch + 1) * fetch);
      const SegmentRange range{begin / kSegmentBytes, (stop + kSegmentBytes - 1) / kSegmentBytes};
      co_await core_.pace.take(stop - begin);
      CO_TRY(auto lease, co_await core_.memory_for(block).acquire(ctx_, memory_for_segments(block, range)));
      const auto plain = co_await read_segments(core_, ctx_, open, block, range, std::move(lease), avoided_);
      if (!plain) co_return co_await block_failure(block, plain.error());
      for (Bytes stored = plain->slice(begin % kSegmentBytes, stop - begin); !stored.empty();) {
        const auto decoded = decoder.decode(stored);
        if (!decoded) co_return data_failure(decoded.error());
        digests_->update(decoded->view());
      }
      begin = stop;
    }
    co_return Result<void>();
  }

  Core& core_;
  const Context ctx_;
  const MayContinue may_continue_;
  const std::shared_ptr<AvoidedDrives> avoided_ = std::make_shared<AvoidedDrives>();
  std::optional<ObjectDigests> digests_;
  std::optional<ObjectVerdict> verdict_;
};

}  // namespace

task<Result<ObjectVerdict>> check_object(Core& core, Context ctx, ObjectName name, MayContinue may_continue) {
  ObjectAttempt first(core, ctx, may_continue);
  auto verdict = co_await first.run(name);
  if (!verdict || verdict->state != State::damaged) co_return verdict;
  ObjectAttempt second(core, ctx, std::move(may_continue));
  co_return co_await second.run(std::move(name));
}

}  // namespace gabion::gateway::data
