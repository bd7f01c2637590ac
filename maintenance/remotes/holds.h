// Holds knows, without asking a place, that this cluster may not be the one that was given it: the cluster is a rehearsal, was
// recovered from a backup, or has started somewhere else. Thread-safe; what it is given outlives it.
#pragma once

#include <atomic>

#include "maintenance/remotes/place_records.h"

namespace gabion::remotes {

// Another machine, or a copy of every drive. Traits that only one side has do not count.
bool is_elsewhere(const Home& before, const Home& now);

class Holds {
 public:
  using ListPlaces = std::function<task<Result<std::vector<Place>>>(Context)>;

  Holds(PlaceRecords& records, std::uint32_t node, Home home, ListPlaces list);

  // Empty: nothing holds the place.
  task<Result<std::string>> reason(Context ctx, Place place);
  // denied in a rehearsal.
  task<Result<void>> release(Context ctx, Place place);
  // A node that shares a cluster with one that has stayed at home has only moved. Every node calls this periodically.
  task<Result<void>> vouch_for_moved_nodes(Context ctx);

  // Before a recovery restores the remote.
  task<Result<void>> inherit(Context ctx, std::string remote, std::string lineage, bool has_tenant);
  // Whether the cluster has inherited or copied any replication that was not handed over, even if its remote is gone.
  task<Result<bool>> holds_replication(Context ctx);
  // Before a remote gets a tenant, or a tenant's remote another address. It may be a held one under another name, which no
  // token would show, so it is held too.
  task<Result<void>> extend_to(Context ctx, std::string remote);
  // The id of the first cluster that used the remote; empty: this one.
  task<Result<std::string>> lineage(Context ctx, std::string remote);

  // It cannot be undone.
  task<Result<void>> declare_rehearsal(Context ctx);
  task<Result<bool>> is_rehearsal(Context ctx);

 private:
  task<Result<void>> register_home(Context ctx);
  task<Result<std::vector<Grant>>> replication_grants(Context ctx);
  task<Result<void>> drop_holds(Context ctx, std::vector<Stored<Home>> homes, std::function<bool(const std::string&)> is_dropped);

  PlaceRecords& records_;
  const std::string own_record_;
  const Home home_;
  const ListPlaces list_;
  std::atomic<bool> is_registered_{false};
};

}  // namespace gabion::remotes
