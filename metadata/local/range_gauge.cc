#include "metadata/local/range_gauge.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <iterator>
#include <memory>
#include <utility>

#include "metadata/local/split_point.h"
#include "metadata/state/keys.h"

namespace gabion::metadata {
namespace {

constexpr Duration kGaugeInterval = std::chrono::seconds(1);
constexpr std::size_t kScanPageRows = 2048;
constexpr std::size_t kManifestEvery = 128;  // rows, which are all taken to have a manifest of that size
constexpr std::size_t kSizeSamplesMax = 256;
constexpr std::size_t kLoadSamplesMin = 32;
constexpr std::size_t kLoadShareMin = 15;  // percent of the writes on each side of the boundary
constexpr double kRateSmoothing = 0.25;

struct RowCount {
  std::uint64_t objects = 0;
  bool trimming = false;
};

Result<RowCount> count_rows(const KvStore& store) {
  TRY(const Row trimming, store.get(Table::other, keys::trimming(), ReadMode::wait));
  TRY(const Row row, store.get(Table::other, keys::totals(), ReadMode::wait));
  if (!row) return RowCount{};
  TRY(const Totals totals, decode_totals(*row));
  return RowCount{totals.objects, trimming.has_value()};
}

// Adds up the rows of a range, and keeps a key for every `stride` bytes.
struct SizeScan {
  std::string next, end;
  bool done = false;
  std::uint64_t bytes = 0, stride = 1;
  std::vector<std::string> samples;

  void add(std::string_view row, std::uint64_t size) {
    bytes += size;
    while (bytes / stride > samples.size()) {
      samples.push_back(keys::rows_from(load_be64(row.data()), keys::key_of_row(row).key));
      if (samples.size() < kSizeSamplesMax) continue;
      for (std::size_t i = 0; i < kSizeSamplesMax / 2; ++i) samples[i] = std::move(samples[2 * i + 1]);
      samples.resize(kSizeSamplesMax / 2);
      stride *= 2;
    }
  }
};

// 0 for a row without a manifest, or one of a disk that is not a version.
Result<std::uint64_t> manifest_bytes(const KvStore& store, std::string_view value) {
  Version version;
  if (!version.ParseFromArray(value.data(), static_cast<int>(value.size())) || version.manifest() == 0) return std::uint64_t{0};
  TRY(const Row manifest, store.get(Table::manifests, keys::manifest(version.manifest()), ReadMode::wait));
  return std::uint64_t{manifest ? manifest->size() : 0};
}

Result<SizeScan> scan_size_page(const KvStore& store, SizeScan scan) {
  const auto rows = store.iterate(Table::objects, scan.end);
  std::uint64_t manifest = 0;
  BucketId bucket = 0;
  rows->seek(scan.next);
  for (std::size_t i = 0; i < kScanPageRows && rows->valid(); ++i, rows->next()) {
    const BucketId before = std::exchange(bucket, load_be64(rows->key().data()));
    if (i % kManifestEvery == 0 || bucket != before) {
      TRY(manifest, manifest_bytes(store, rows->value()));
    }
    scan.add(rows->key(), rows->key().size() + rows->value().size() + manifest);
  }
  TRY_OK(rows->status());
  scan.done = !rows->valid();
  if (!scan.done) scan.next = rows->key();
  return scan;
}

}  // namespace

void RangeGauge::set_policy(const RangePolicy& policy) {
  const std::lock_guard lock(mutex_);
  policy_ = policy;
}

RangeMeasure RangeGauge::measure(GroupId group) const {
  const std::lock_guard lock(mutex_);
  const auto found = measures_.find(group);
  return found == measures_.end() ? RangeMeasure() : found->second;
}

task<void> RangeGauge::run() {
  for (TimePoint last = clock_.now(); !stopping_;) {
    co_await stopping_.sleep(clock_, kGaugeInterval);
    const TimePoint now = clock_.now();
    const Duration elapsed = std::max(now - std::exchange(last, now), kGaugeInterval);
    RangePolicy policy;
    {
      const std::lock_guard lock(mutex_);
      policy = policy_;
    }
    std::map<GroupId, RangeMeasure> measures;
    const std::vector<LocalGroup*> groups = metadata_.groups();
    for (LocalGroup* const group : groups) {
      if (policy.automatic() && !stopping_ && group->raft().status().leads) {
        RangeMeasure measured = co_await look(*group, policy, elapsed);
        measures[group->id()] = std::move(measured);
      } else {
        watched_[group->id()].load = {};
        group->writes().take();
      }
    }
    const std::lock_guard lock(mutex_);
    measures_ = std::move(measures);
  }
}

task<RangeMeasure> RangeGauge::look(LocalGroup& group, const RangePolicy& policy, Duration elapsed) {
  RangeMeasure out;
  const StateHost& host = group.state();
  const auto view = host.current();
  if (view == nullptr) co_return out;
  const auto counted = co_await host.run_for(view->drive, readers_, [view] { return count_rows(*view->store); });
  if (!counted) co_return out;
  Watched& watched = watched_[group.id()];
  if (watched.range != *view->range) watched = {*view->range, {}, {}, 0};
  WriteSamples::Taken taken = group.writes().take();
  std::erase_if(taken.rows, [&watched](const std::string& row) { return !watched.range.owns(row); });
  watched.unscanned_writes += taken.writes;
  follow_load(watched.load, std::move(taken), policy, elapsed);
  out.writes_per_second = static_cast<std::uint64_t>(watched.load.rate);
  if (counted->trimming) co_return out;
  const Duration lasted = clock_.now() - watched.load.since;
  if (watched.load.confirmed && lasted >= std::chrono::seconds(policy.split_after_seconds())) {
    out.load_split = watched.load.middle;
  }
  const Size& size = watched.size;
  const std::uint64_t change = std::max(counted->objects, size.objects) - std::min(counted->objects, size.objects);
  const bool is_fresh = size.bytes != 0 && change <= size.objects / 8 && watched.unscanned_writes <= size.objects / 2;
  if (!is_fresh && !scanning_) {
    const Executor executor = co_await asio::this_coro::executor;
    scanning_ = true;
    watched.unscanned_writes = 0;
    if (!spawn(executor, gate_, "the size of a range", scan(group, watched.range, counted->objects))) scanning_ = false;
  }
  const double growth = static_cast<double>(counted->objects + 1) / static_cast<double>(size.objects + 1);
  out.bytes = static_cast<std::uint64_t>(std::ceil(static_cast<double>(size.bytes) * growth));
  if (out.bytes > policy.split_bytes() && growth < 2) out.size_split = size.middle;
  co_return out;
}

// A boundary counts only while new writes keep falling on both sides. Keys that ascend, such as times, all go to the upper half,
// so that splitting would never end.
void RangeGauge::follow_load(Load& load, WriteSamples::Taken taken, const RangePolicy& policy, Duration elapsed) {
  const double rate = static_cast<double>(taken.writes) / std::chrono::duration<double>(elapsed).count();
  load.rate += kRateSmoothing * (rate - load.rate);
  if (load.rate < static_cast<double>(policy.split_writes_per_second())) {
    load = {load.rate, {}, {}, {}, false};
    return;
  }
  std::ranges::move(taken.rows, std::back_inserter(load.samples));
  if (load.samples.size() < kLoadSamplesMin) return;
  std::vector<std::string> samples = std::exchange(load.samples, {});
  std::ranges::sort(samples);
  const auto below = static_cast<std::size_t>(std::ranges::lower_bound(samples, load.middle) - samples.begin());
  load.confirmed = 100 * std::min(below, samples.size() - below) >= kLoadShareMin * samples.size();
  if (load.confirmed) return;
  load.middle = split_point(samples);
  load.since = clock_.now();
}

task<void> RangeGauge::scan(LocalGroup& group, GroupRange range, std::uint64_t objects) {
  Result<SizeScan> scanned = SizeScan();
  scanned->next = range.from;
  scanned->end = range.to;
  while (scanned && !scanned->done && !stopping_) {
    const TimePoint began = clock_.now();
    const StateHost& host = group.state();
    auto view = host.current();
    if (view == nullptr || *view->range != range) break;
    const std::size_t drive = view->drive;
    auto page = [held = std::move(view), before = *std::move(scanned)] { return scan_size_page(*held->store, before); };
    scanned = co_await host.run_for(drive, readers_, std::move(page));
    co_await stopping_.sleep(clock_, 3 * (clock_.now() - began));
  }
  scanning_ = false;
  Watched& watched = watched_[group.id()];
  if (!scanned || !scanned->done || watched.range != range) co_return;
  watched.size = {objects, std::max<std::uint64_t>(scanned->bytes, 1), split_point(scanned->samples)};
}

}  // namespace gabion::metadata
