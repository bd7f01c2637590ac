// DataStore is the data path: it turns a stream of plaintext into sealed, erasure-coded, placed and synced blocks that a
// Manifest describes, and a manifest back into plaintext. It knows nothing of buckets, keys or HTTP. Writers and readers
// belong to one task; the store is thread-safe.
//
// A written manifest is durable but invisible: the caller commits it (metadata::PutObject, PutPart). Until then the
// blocks belong to the writer, whose destruction without commit or release queues their removal.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/bytes.h"
#include "common/context.h"
#include "common/result.h"
#include "erasure/codec.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

inline constexpr std::size_t kBlockBytes = 8 * MiB;     // plaintext of a full block
inline constexpr std::size_t kSegmentBytes = 64 * KiB;  // plaintext of an encrypted segment
// Objects up to this size live in the metadata; blocks up to kCopiesMax are stored as m+1 copies. These limits are for writers:
// stored manifests may have larger ones of both. See docs/design/write-and-read-path.md.
inline constexpr std::size_t kInlineMax = 8 * KiB - 1;
inline constexpr std::size_t kCopiesMax = kInlineMax;
inline constexpr std::size_t kUndeduplicatedMax = 128 * KiB;  // objects up to this size are not worth a fingerprint

// The reason of a read that fails because of what the remote of a class has.
inline constexpr const char* kRemoteDamage = "remote_damage";

// What a finished write gave. `intents` are shards that could not be written; they travel in the same commit.
struct Written {
  metadata::Manifest manifest;
  std::vector<metadata::RepairIntent> intents;
};

class Writer {
 public:
  virtual ~Writer() = default;
  // Takes plaintext; copies it (sealed) before it returns. May wait for drives or for memory. exhausted: no memory or no
  // drive space; unavailable: too few drives work.
  virtual task<Result<void>> append(ByteView plaintext) = 0;
  // Every block is durable on enough drives that any one more could be lost (k+1, as far as the drives allow).
  virtual task<Result<Written>> finish() = 0;
  // The manifest was committed, or its commit has an unknown outcome: the blocks are no longer the writer's to remove.
  virtual void release() = 0;
};

// Whether the blocks that a command names may be referenced now, so that their writer must release them. After an unknown outcome
// they may be; if they are not, the orphan search removes them.
inline bool may_have_committed(const Result<metadata::CommandResult>& result) {
  return result ? result->outcome() == metadata::APPLIED : result.error().code == Errc::unknown_outcome;
}

class Reader {
 public:
  virtual ~Reader() = default;
  // The next verified and decrypted bytes, in order; empty at the end. corrupt or unavailable when more than m shards of
  // a block are gone.
  virtual task<Result<Bytes>> next() = 0;
};

// Within what blocks of the same content are stored once, and for which object.
struct DeduplicationScope {
  DeduplicationScope() = default;
  std::string domain;  // the tenant
  metadata::BucketId bucket = 0;
  std::string key;
  bool within_bucket = false;  // pieces and fingerprints are under the bucket's key, so no other bucket finds them
  bool compress = false;       // each new piece, by itself
};

class DataStore {
 public:
  virtual ~DataStore() = default;
  // `tenant`: whose key it is encrypted under: see KeyStore::new_data_key(). `size_hint`: the number of bytes to come, where
  // known; small ones get small buffers. `storage_class`: whose profile the blocks get; one that there is not is STANDARD, as the
  // empty one is. Waits for memory.
  virtual task<Result<std::unique_ptr<Writer>>> write(Context ctx, std::string tenant, std::optional<std::uint64_t> size_hint,
                                                      std::string storage_class = {}) = 0;
  // As write(), but the bytes are compressed where that makes them shorter: see compressing_writer.h. `account`: the tenant for
  // whom the savings are counted.
  virtual task<Result<std::unique_ptr<Writer>>> write_compressed(Context ctx, std::string tenant,
                                                                 std::optional<std::uint64_t> size_hint,
                                                                 std::string storage_class, std::string /*account*/) {
    return write(ctx, std::move(tenant), size_hint, std::move(storage_class));
  }
  // As write(), but blocks are not stored that the tenant has already: see deduplicating_writer.h. What it gives can be committed
  // for this object alone.
  virtual task<Result<std::unique_ptr<Writer>>> write_deduplicated(Context ctx, std::string tenant,
                                                                   std::optional<std::uint64_t> size_hint,
                                                                   std::string storage_class, DeduplicationScope) {
    return write(ctx, std::move(tenant), size_hint, std::move(storage_class));
  }
  // For bytes [offset, offset + length) of a manifest, which are to be written anew in another storage class: they stay under the
  // key that they are under now, whosever that is, and are compressed if any of them were.
  virtual task<Result<std::unique_ptr<Writer>>> write_anew(Context ctx, metadata::GroupId group, metadata::Manifest manifest,
                                                           std::uint64_t offset, std::uint64_t length,
                                                           std::string storage_class) = 0;
  // Whether the cluster has a storage class of this name, beside STANDARD.
  virtual bool has_class(std::string_view name) const = 0;
  // The tier of a remote class that takes objects, or else 0. Nothing is written into such a class: it is not among the above.
  virtual std::uint64_t tier_of(std::string_view /*name*/) const { return 0; }
  bool takes_transitions(std::string_view name) const { return has_class(name) || tier_of(name) != 0; }
  // A copy in another bucket shares bytes, and must not be lost with the key of the bucket that they were written in: the data
  // keys of [offset, offset + length) that are under that one, wrapped by the key that both buckets have above their own. They go
  // into the command that copies.
  virtual task<Result<std::vector<metadata::WrappedAnew>>> wrap_for_others(Context, metadata::GroupId, metadata::ManifestId,
                                                                           metadata::Manifest, std::uint64_t, std::uint64_t) {
    co_return std::vector<metadata::WrappedAnew>();
  }
  // Its bytes contradict its checksum, and must not be served.
  virtual bool is_known_wrong(const metadata::Version&) const { return false; }
  // Whether a copy that shares [offset, offset + length) of the manifest is as safe as new data. If not, it must be written.
  virtual task<bool> is_shareable(Context, metadata::GroupId, metadata::ManifestId, metadata::Manifest, std::uint64_t,
                                  std::uint64_t) {
    co_return true;
  }
  // Plaintext [offset, offset + length) of the manifest; must lie inside it. The manifest's slices are resolved through
  // the metadata, where `group` has the manifest. Bad shards found on the way are queued for repair.
  virtual task<Result<std::unique_ptr<Reader>>> read(Context ctx, metadata::GroupId group, metadata::ManifestId id,
                                                     metadata::Manifest manifest, std::uint64_t offset,
                                                     std::uint64_t length) = 0;
  // As read(), but also under a key that is disabled: for backups, which must not lose what clients cannot read for now.
  virtual task<Result<std::unique_ptr<Reader>>> read_for_upkeep(Context ctx, metadata::GroupId group, metadata::ManifestId id,
                                                                metadata::Manifest manifest, std::uint64_t offset,
                                                                std::uint64_t length) {
    return read(ctx, group, id, std::move(manifest), offset, length);
  }
};

}  // namespace gabion::gateway::data
