// NodeMaintenance is a node's background work on stored data: repair, rebalance, re-encoding, scrub, garbage collection,
// lifecycle rules, and the rotation and destruction of keys. Called from one thread. Everything that it is given must outlive it.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "gateway/upkeep/expirer.h"
#include "gateway/upkeep/lifecycle.h"
#include "maintenance/blocks/block_indexer.h"
#include "maintenance/garbage/collector.h"
#include "maintenance/garbage/orphans.h"
#include "maintenance/keys/destroyer.h"
#include "maintenance/keys/rewrap.h"
#include "maintenance/rebalance/census.h"
#include "maintenance/rebalance/rebalance.h"
#include "maintenance/rebalance/reencode.h"
#include "maintenance/repair/repair.h"
#include "maintenance/scrub/loss_watch.h"
#include "maintenance/scrub/scrub.h"
#include "server/cluster/cluster_duties.h"
#include "server/process/services.h"
#include "server/rotation/trace_eraser.h"

namespace gabion::serve {

class NodeMaintenance {
 public:
  struct Needs {
    const Config& config;
    NodeId self{};
    NodeMetadata& node_metadata;
    metadata::Metadata& metadata;
    gateway::data::KeyStore& keys;
    const OpaqueIds& version_ids;
    Clock& clock;
    Rng& rng;
    std::vector<Executor> moving;            // for work that goes through all data. Only rebuilds use more than the first
    Executor background;                     // for the garbage collector
    Executor accounts;                       // for work that must never wait for a drive
    std::function<ClusterDuties&()> duties;  // not called before the start
    std::function<bool()> is_idle;           // as TimeKeeper has it
    gateway::iam::Accounts& tenants;
    const gateway::iam::Directory& directory;
  };
  explicit NodeMaintenance(Needs needs);

  // The data path is opened later than the admin API, which needs the destroyer.
  void attach(gateway::data::BlockStore& blocks);
  void add_to(MetricsRegistry& registry);

  // The workers of the cluster's jobs.
  ClusterDuties::Workers add_workers(Services& services, bool paused);
  // The work that goes by the time, once this node knows the cluster's.
  void add_timed(Services& services);
  bool is_paused() const { return paused_; }  // thread-safe
  void set_paused(bool paused) {
    paused_ = paused;
    lifecycle_->set_paused(paused);
    expirer_->set_paused(paused);
  }

  gateway::data::Destroyer& destroyer() { return *destroyer_; }
  gateway::data::ObjectScrubber& object_scrubber() { return *object_scrubber_; }
  gateway::data::LossWatch& loss_watch() { return *loss_watch_; }
  gateway::data::Collector::CollectorOptions collector_options() const;
  void wake_repair() { repairer_->wake(); }
  // While a restore passes data through the drives, garbage is collected as if they were full. Thread-safe.
  void set_staging(bool is_staging) { is_staging_ = is_staging; }
  // After the believed time has changed at once.
  void wake_timed() {
    lifecycle_->wake();
    collector_->wake();
  }

 private:
  bool needs_space() const;  // as far as this node knows as the leader
  // Removes erased records, and these manifests, from this node's metadata files.
  task<Result<void>> forget_erased(std::vector<metadata::ManifestId> gone);

  const Needs needs_;
  std::atomic<bool> paused_{false};
  gateway::data::BlockStore* blocks_ = nullptr;
  std::unique_ptr<gateway::data::Rewrapper> rewrapper_;
  std::unique_ptr<gateway::data::Destroyer> destroyer_;
  std::unique_ptr<TraceEraser> traces_;
  std::unique_ptr<gateway::data::CensusTaker> census_;
  std::unique_ptr<gateway::data::BlockIndexer> indexer_;
  std::unique_ptr<gateway::data::Repairer> repairer_;
  std::unique_ptr<gateway::data::Rebalancer> rebalancer_;
  std::unique_ptr<gateway::data::Reencoder> reencoder_;
  std::unique_ptr<gateway::data::ObjectScrubber> object_scrubber_;
  std::unique_ptr<gateway::data::LossWatch> loss_watch_;
  std::unique_ptr<gateway::data::Scrubber> scrubber_;
  std::unique_ptr<gateway::data::OrphanSweeper> sweeper_;
  std::unique_ptr<gateway::data::Collector> collector_;
  std::unique_ptr<gateway::upkeep::Lifecycle> lifecycle_;
  std::unique_ptr<gateway::upkeep::Expirer> expirer_;
  std::atomic<bool> is_staging_ = false;
};

}  // namespace gabion::serve
