#include "server/storage/node_maintenance.h"

#include <algorithm>

#include "server/admin/health/node_report.h"

namespace gabion::serve {
namespace {

constexpr WallMicros kMicrosPerSecond = 1'000'000;

}  // namespace

NodeMaintenance::NodeMaintenance(Needs needs) : needs_(std::move(needs)) {
  const auto works_here = [this] { return needs_.duties().collects_here(); };
  gateway::data::Rewrapper::RewrapOptions rewrap;
  rewrap.works_here = works_here;
  rewrapper_ = std::make_unique<gateway::data::Rewrapper>(needs_.metadata, needs_.keys, needs_.clock, std::move(rewrap));
  gateway::data::Destroyer::DestroyerOptions destroy;
  destroy.works_here = works_here;
  destroy.accounts = &needs_.tenants;
  destroy.directory = &needs_.directory;
  destroy.oldest_garbage = [this](const metadata::ClusterState& state) {
    const auto* const controller = needs_.duties().controller();
    return controller == nullptr ? std::nullopt : oldest_garbage(state, reports_of(controller->nodes()));
  };
  destroyer_ =
      std::make_unique<gateway::data::Destroyer>(needs_.metadata, needs_.keys, needs_.clock, needs_.rng, std::move(destroy));
  const auto has_reached = [this](std::uint64_t revision) {
    const std::uint64_t applied = needs_.node_metadata.member() == nullptr ? 0 : needs_.node_metadata.member()->status().commands;
    return applied == 0 || applied >= revision;  // 0: it has nothing of the metadata
  };
  const auto rewrite = [this](std::vector<metadata::ManifestId> gone) { return forget_erased(std::move(gone)); };
  const auto received = [member = needs_.node_metadata.member()] { return member == nullptr ? 0 : member->replicas_joined(); };
  traces_ = std::make_unique<TraceEraser>(needs_.self, needs_.keys, needs_.clock, has_reached, rewrite, received);
}

task<Result<void>> NodeMaintenance::forget_erased(std::vector<metadata::ManifestId> gone) {
  if (needs_.node_metadata.member() == nullptr) co_return Result<void>();
  co_return co_await needs_.node_metadata.member()->forget_erased(std::move(gone));
}

void NodeMaintenance::attach(gateway::data::BlockStore& blocks) {
  blocks_ = &blocks;
  gateway::data::CensusTaker::CensusOptions census;
  census.leads = [this] { return needs_.duties().collects_here(); };
  census.destroyed = [this](std::string_view wrapped) { return needs_.keys.is_destroyed(wrapped); };
  indexer_ = std::make_unique<gateway::data::BlockIndexer>(needs_.metadata, needs_.clock, census.leads);
  census_ =
      std::make_unique<gateway::data::CensusTaker>(needs_.metadata, needs_.metadata.follower(), needs_.clock, std::move(census));
  repairer_ =
      std::make_unique<gateway::data::Repairer>(*blocks_, gateway::data::Repairer::RepairOptions{.threads = needs_.moving});
  rebalancer_ = std::make_unique<gateway::data::Rebalancer>(*blocks_, *repairer_, gateway::data::Rebalancer::RebalanceOptions{});
  reencoder_ = std::make_unique<gateway::data::Reencoder>(*blocks_, gateway::data::Reencoder::ReencodeOptions{});
  object_scrubber_ =
      std::make_unique<gateway::data::ObjectScrubber>(blocks_->core(), needs_.metadata.follower(), needs_.version_ids);
  loss_watch_ = std::make_unique<gateway::data::LossWatch>(blocks_->core(), *object_scrubber_, *repairer_,
                                                           [this] { return needs_.duties().collects_here(); });
  scrubber_ = std::make_unique<gateway::data::Scrubber>(
      *blocks_, *repairer_, gateway::data::Scrubber::ScrubOptions{.objects = object_scrubber_.get(), .self = needs_.self});
  sweeper_ = std::make_unique<gateway::data::OrphanSweeper>(
      *blocks_, gateway::data::OrphanSweeper::SweepOptions{.memory_bytes = needs_.config.orphans_memory_bytes});
  collector_ = std::make_unique<gateway::data::Collector>(*blocks_, collector_options());
  gateway::upkeep::Lifecycle::LifecycleOptions lifecycle;
  lifecycle.node = static_cast<std::uint32_t>(needs_.self);
  lifecycle.day = needs_.config.lifecycle_day_seconds * kMicrosPerSecond;
  lifecycle.interval = needs_.config.lifecycle_interval_seconds * kMicrosPerSecond;
  lifecycle.data = blocks_;
  lifecycle_ =
      std::make_unique<gateway::upkeep::Lifecycle>(needs_.metadata, needs_.clock, needs_.rng, blocks_->core().pace, lifecycle);
  expirer_ = std::make_unique<gateway::upkeep::Expirer>(needs_.metadata, needs_.clock,
                                                        needs_.config.swift_keep_expired_seconds * kMicrosPerSecond,
                                                        [this] { return needs_.duties().collects_here(); });
}

gateway::data::Collector::CollectorOptions NodeMaintenance::collector_options() const {
  gateway::data::Collector::CollectorOptions collect;
  collect.grace = std::chrono::seconds(needs_.config.gc_grace_seconds);
  collect.interval = std::min(collect.interval, collect.grace);
  collect.collects_here = [this] { return needs_.duties().collects_here(); };
  collect.led_groups = [this] { return needs_.duties().led_groups(); };
  collect.is_idle = needs_.is_idle;
  collect.is_full = [this] { return needs_space(); };
  collect.pinned_elsewhere = [this](Context ctx) { return needs_.duties().pinned_elsewhere(ctx); };
  return collect;
}

bool NodeMaintenance::needs_space() const {
  const auto* const controller = needs_.duties().controller();
  if (controller == nullptr || !controller->leads()) return false;
  if (is_staging_) return true;
  return std::ranges::any_of(reports_of(controller->nodes()), [](const NodeReport& node) {
    return node.up && std::ranges::any_of(node.drives, [](const DriveReport& drive) { return drive.up && drive.full; });
  });
}

void NodeMaintenance::add_to(MetricsRegistry& registry) {
  repairer_->add_to(registry);
  rebalancer_->add_to(registry);
  reencoder_->add_to(registry);
  census_->add_to(registry);
  indexer_->add_to(registry);
  loss_watch_->add_to(registry);
  collector_->add_to(registry);
  sweeper_->add_to(registry);
  lifecycle_->add_to(registry);
  expirer_->add_to(registry);
  rewrapper_->add_to(registry);
}

ClusterDuties::Workers NodeMaintenance::add_workers(Services& services, bool paused) {
  if (paused) repairer_->pause();
  const std::initializer_list<Periodic*> workers{&*repairer_, &*rebalancer_, &*reencoder_, &*scrubber_, &*sweeper_};
  for (Periodic* const worker : workers) services.add(Phase::moving, needs_.moving.front(), *worker);
  return {blocks_->core(), *repairer_, *rebalancer_, *reencoder_, *scrubber_, *sweeper_, *rewrapper_};
}

void NodeMaintenance::add_timed(Services& services) {
  services.add(Phase::leading, needs_.accounts, *traces_);
  const std::initializer_list<Periodic*> led{&*rewrapper_, &*destroyer_, &*lifecycle_, &*expirer_, &*census_, &*indexer_};
  for (Periodic* const work : led) services.add(Phase::leading, needs_.moving.front(), *work);
  services.add(Phase::moving, needs_.background, *collector_);
  services.add(Phase::moving, needs_.moving.front(), *loss_watch_);
  services.every(std::chrono::seconds(2), "free-space", Phase::moving, needs_.background, [this]() -> task<void> {
    if (needs_space()) collector_->wake();
    co_return;
  });
}

}  // namespace gabion::serve
