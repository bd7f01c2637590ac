// KeyStore is the envelope: the master key wraps the versions of named keys, which live in the records of group 0 of the
// metadata; those wrap the data keys of manifests, which live there. A tenant has a key of its own, made at first use, and any
// others that it names. Whoever destroys a key makes all that is under it unreadable.
//
// Every gateway follows the records. What is known serves clients for a short lease, kLease; after that it must be heard anew, or
// nothing is served. So whoever has disabled or destroyed a key and waited that long knows that no gateway uses it any more.
//
// A wrapped data key names what it is wrapped by, so that a manifest shared between tenants stays readable:
//   u8 2 | 16 bytes of the key's id | u32 (little-endian) its version | 60 bytes of wrap_key(version, data key)
//   u8 3 | the same, where the key is that of a bucket: see metadata/wrapped_keys.h
//
// Thread-safe, but for start() and stop(). `metadata`, `clock` and `rng` outlive it.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "common/async.h"
#include "common/clock.h"
#include "common/context.h"
#include "common/crypto/master_keys.h"
#include "common/periodic.h"
#include "gateway/data/keys/known_keys.h"

namespace gabion::gateway::data {

class KeyStore final : public Periodic {
 public:
  static constexpr Duration kLease = std::chrono::seconds(2);

  // AES-GCM with random nonces allows 2^32 uses of a key (NIST SP 800-38D, section 8.3). Instead of a count that all nodes would
  // have to share, one new data key in so many rotates its key, by chance: a version gets to 2^32 with a probability of e^-16.
  static constexpr std::uint32_t kMeanUses = 1u << 28;

  KeyStore(MasterKeys master, metadata::Metadata& metadata, Clock& clock, Rng& rng, std::uint32_t mean_uses = kMeanUses);

  // Follows the records from then on, so that no request has to. Without it they are read when the lease is over.

  // --- Data keys ---
  struct DataKey {
    SecretKey key;
    std::string wrapped;
  };
  // `name`: "TENANT" for the tenant's own key, "TENANT/NAME" for one that it named; with "#NUMBER" behind it the key below that
  // which the bucket of this number has for itself, made at first use. denied: it is disabled or destroyed; not_found: there is
  // no key of that name.
  task<Result<DataKey>> new_data_key(Context ctx, std::string name);
  // Another one under the key that this one is under, for bytes that are written anew. denied as above.
  task<Result<DataKey>> new_data_key_beside(Context ctx, std::string wrapped);
  // For telling blocks of the same content within what is under the key: nobody can who does not have it. Another one after a
  // rotation. denied and not_found as above.
  task<Result<SecretKey>> fingerprint_secret(Context ctx, std::string name);
  // The same data key, wrapped by the newest version: for a write that began before a rotation. denied as above.
  task<Result<std::string>> wrap_anew(Context ctx, DataKey key);
  // The data key as another bucket may have it: under the key above that of its bucket. nullopt: it depends on no bucket.
  task<Result<std::optional<std::string>>> wrap_for_others(Context ctx, std::string wrapped);
  // Disabling a key is meant for clients. Upkeep, as repair is, goes on, also while the records cannot be read.
  enum class Use { clients, upkeep };
  // denied when the key is disabled (for clients), was destroyed, or was wrapped by another master key; unavailable when nobody
  // knows it, or its version went after a rotation; corrupt when `wrapped` is malformed.
  task<Result<SecretKey>> open_data_key(Context ctx, std::string wrapped, Use use);
  // Whether clients may still read what is under it: for who has opened the data key some time ago.
  task<Result<void>> check(Context ctx, std::string wrapped);
  // It is certain that nobody will ever open it again. Not so when only its version is gone: its manifest has a newer one.
  bool is_destroyed(std::string_view wrapped) const;
  // By the newest version of the key that it is wrapped by; empty: it is so already, or the key is destroyed.
  Result<std::string> rewrap(std::string_view wrapped) const;
  // The version that it is wrapped by.
  struct WrappedBy {
    KeyId key;
    std::uint32_t version = 0;
    friend auto operator<=>(const WrappedBy&, const WrappedBy&) = default;
  };
  std::optional<WrappedBy> wrapped_by(std::string_view wrapped) const;  // nullopt: it is not known

  // --- Keys ---
  // The tenant has a key, made when it never had one. denied when the master key is not the one that it was wrapped by: called
  // at start, to refuse a wrong master key early.
  task<Result<void>> tenant_key(Context ctx, std::string tenant);
  // An empty name: the tenant's own, in place of one that was destroyed. already_exists.
  task<Result<KnownKeyPtr>> create(Context ctx, std::string tenant, std::string name);
  // Another version, for all that is new from when the gateways hear of it. What is under older ones is wrapped anew by the
  // Rewrapper, which then destroys them. Keys of buckets below it follow, unless it is to be this one alone.
  enum class Rotation { all, alone };
  task<Result<KnownKeyPtr>> rotate(Context ctx, KeyId id, Rotation rotation = Rotation::all);
  // `edit` may be called several times, each time with the newest record: see key_edits.h.
  using Edit = std::function<Result<void>(KeyRecord&)>;
  task<Result<KnownKeyPtr>> change(Context ctx, KeyId id, Edit edit);
  // Keys of buckets follow those above them: they are rotated when that was done with those, and destroyed when they are.
  task<Result<void>> align_bucket_keys(Context ctx);
  // The key of a bucket that is gone, with nothing left under it: its record goes, too.
  task<Result<void>> forget(Context ctx, KeyId id);
  // For ids of versions: see common/crypto/opaque_ids.h. Made when there is none. denied as with tenant_key().
  task<Result<SecretKey>> ids_secret(Context ctx);
  // Writes records that only one node at a time writes. `left`: something was erased for it that nodes may have traces of.
  enum class Traces { none, left };
  task<Result<void>> write(Context ctx, std::string record, std::string value, Traces traces = Traces::none);

  // As it was heard last. catch_up(): everything that was committed before the call is known after it.
  std::shared_ptr<const KnownKeys> known() const { return known_.load(); }
  task<Result<void>> catch_up(Context ctx);
  // Wraps by the master key of now what another one has wrapped.
  task<Result<void>> wrap_keys_anew(Context ctx);
  std::vector<std::string> master_key_names() const;

 private:
  struct DataKeyRef;
  static Result<DataKeyRef> parse(std::string_view wrapped);
  std::string wrap_data_key(const KnownKey& by, const SecretKey& key) const;
  task<DataKey> draw_data_key(Context ctx, KnownKeyPtr by);
  task<Result<KnownKeyPtr>> find(Context ctx, DataKeyRef wanted, Use use);
  task<Result<KnownKeyPtr>> find_named(Context ctx, std::string name);
  // As new_data_key() has names.
  task<Result<KnownKeyPtr>> find_to_write(Context ctx, std::string name);
  task<Result<KnownKeyPtr>> create_for_bucket(Context ctx, KeyId above, metadata::BucketId bucket);
  // False: no key below a destroyed one was left.
  task<Result<bool>> destroy_some_below(Context ctx);
  task<Result<void>> wrap_ids_anew(Context ctx);
  bool is_stale() const;
  // Whether there is more to read.
  bool take(const metadata::RecordPosition& since, const metadata::RecordPage& page);
  task<Result<void>> step(Context) override;

  KeyVersion new_version(const KeyId& id, std::uint32_t number, const SecretKey& key) const;
  // Whether it was committed; false: somebody else was faster.
  task<Result<bool>> commit(Context ctx, metadata::ChangeRecords change);
  task<Result<bool>> add(Context ctx, std::uint64_t made, KeyRecord key);
  std::uint32_t version_above(const KeyRecord& key) const;  // the newest one of the key above it that it has to follow

  const MasterKeys master_;
  metadata::Metadata& metadata_;
  Clock& clock_;
  Rng& rng_;
  const std::uint32_t mean_uses_;
  std::atomic<std::shared_ptr<const KnownKeys>> known_;
  std::atomic<TimePoint::rep> heard_;  // everything before that time is known

  std::mutex mutex_;
  KnownKeys coming_;                   // guarded by mutex_, as the next; becomes known when it is complete
  metadata::RecordPosition position_;
  bool changed_ = false;

};

}  // namespace gabion::gateway::data
