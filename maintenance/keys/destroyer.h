// Destroyer carries out what operators order to be destroyed: a tenant's data, a bucket, an object, or a key alone. Every order
// is a record (Destruction in key_records.proto), so that whoever leads the cluster goes on with it, and its receipt can be had
// at any time.
//
// Of a tenant and of a bucket the keys are destroyed first: order() returns when no gateway serves anything under them any more.
// Then the buckets are emptied and deleted, which lets the collector erase the blocks. An object is deleted, and then no node is
// to have any trace of its data keys (TraceEraser). The key that it was under is rotated, alone, and so are those that a bucket
// had things under beside its own, as copies are. When the Rewrapper has destroyed their older versions, nobody can open what
// old logs, tables and backups have of the deleted data keys, but by the master key of then: the order notes which that is.
//
// What an object lock may keep is not destroyed. Thread-safe. What it is made with outlives it; call stop() before destruction.
#pragma once

#include <functional>

#include "common/periodic.h"
#include "gateway/data/keys/keys.h"

namespace gabion::gateway::iam {
class Accounts;
class Directory;
class Tenant;
}  // namespace gabion::gateway::iam

namespace gabion::gateway::data {

// denied while a bucket of the tenant has object lock: without its key, versions would be lost that must be kept.
task<Result<void>> check_locks(Context ctx, metadata::Metadata& metadata, std::string tenant);

class Destroyer final : public Periodic {
 public:
  struct DestroyerOptions {
    DestroyerOptions() = default;
    std::function<bool()> works_here = {};  // in a cluster, whether this node is the one that removes data. Empty: it does
    // When the oldest garbage was removed that any drive of the cluster has; 0: there is none; nullopt: a drive does not tell.
    std::function<std::optional<WallMicros>(const metadata::ClusterState&)> oldest_garbage = {};
    // Both or neither; without them, no tenant is deleted.
    iam::Accounts* accounts = nullptr;
    const iam::Directory* directory = nullptr;
  };

  Destroyer(metadata::Metadata& metadata, KeyStore& keys, Clock& clock, Rng& rng, DestroyerOptions options);

  // `what` says tenant, bucket, object and who; for a key alone its `keys`. Gives the order's id. not_found: what is named.
  task<Result<KeyId>> order(Context ctx, Destruction what);

  // Why the order would be refused.
  task<Result<void>> check(Context ctx, Destruction what);

  // denied while a version of the tenant is locked; the message says until when.
  task<Result<void>> check_unlocked(Context ctx, std::string tenant);
  // Starts the job of tenant_deletion.cc, unless it runs. Gives the id that its destruction has or will have.
  task<Result<KeyId>> order_deletion(Context ctx, std::string tenant, std::string by);

  // Removes what is due now. Gives whether all was.
  task<Result<bool>> run_once(Context ctx);

 private:
  // What a page of a bucket has.
  struct Page {
    metadata::Command command;
    std::uint64_t objects = 0, bytes = 0;
    bool more = false;
  };
  struct Place {
    std::string key;
    std::optional<std::string> version;
  };

  // The manifests that an object's bytes are in, with their wrapped data keys.
  using DataKeys = std::vector<std::pair<metadata::ManifestId, std::string>>;

  task<Result<void>> step(Context ctx) override;
  task<Result<void>> place(Context ctx, Destruction what);
  task<Result<void>> begin_deletions(Context ctx);
  task<Result<void>> end_deletions(Context ctx);
  task<Result<void>> begin_deletion(Context ctx, const iam::Tenant& tenant);
  task<Result<void>> destroy_keys(Context ctx, google::protobuf::RepeatedPtrField<KeyUpTo> keys);
  task<Result<void>> carry_out(Context ctx, Destruction& what);
  task<Result<void>> empty(Context ctx, Destruction& what);
  task<Result<void>> remove_bucket(Context ctx, Destruction& what, metadata::Bucket bucket);
  // All of the bucket, or the versions of one object.
  task<Result<void>> remove_objects(Context ctx, Destruction& what, const metadata::Bucket& bucket);
  task<Result<void>> abort_uploads(Context ctx, metadata::BucketId bucket);
  task<Result<Page>> list(Context ctx, const Destruction& what, const metadata::Bucket& bucket, Place& after);
  // What is to be known of objects after they were deleted.
  task<Result<void>> note_keys(Context ctx, Destruction& what, const metadata::DeleteObjects& objects);
  task<Result<DataKeys>> find_data_keys(Context ctx, const metadata::DeleteObject& object);
  task<Result<void>> find_erased_manifests(Context ctx, Destruction& what);
  task<Result<void>> rotate_keys(Context ctx, Destruction& what);
  // Once all was removed and its keys are gone. Gives whether they were noted just now.
  bool note_master_keys(Destruction& what) const;
  // How far the blocks are, once all was removed.
  task<Result<void>> follow_blocks(Context ctx, Destruction what);
  task<Result<bool>> has_doomed(Context ctx, const Destruction& what);
  task<Result<void>> save(Context ctx, const Destruction& what, KeyStore::Traces traces = KeyStore::Traces::none);

  metadata::Metadata& metadata_;
  KeyStore& keys_;
  Clock& clock_;
  Rng& rng_;
  const DestroyerOptions options_;
  TimePoint followed_;  // the blocks
};

}  // namespace gabion::gateway::data
