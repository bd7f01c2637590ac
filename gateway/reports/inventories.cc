#include "gateway/reports/inventories.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"

namespace gabion::gateway::reports {
namespace {

// How soon a new configuration gets its first list.
constexpr Duration kNewsInterval = std::chrono::seconds(5);

Duration inventory_interval(WallMicros day) {
  return std::clamp<Duration>(std::chrono::microseconds(day / 4), std::chrono::milliseconds(250), std::chrono::minutes(5));
}

// Of the list that is written in it. 1970 began on a Thursday.
std::uint64_t period_number(WallMicros at, WallMicros day, bool weekly) { return weekly ? (at / day + 4) / 7 : at / day; }

// One that cannot be read is as good as none: the list begins anew.
ListProgress progress_in(const upkeep::Claims::Claim& claim) {
  ListProgress progress;
  if (!progress.ParseFromString(claim.value)) progress.Clear();
  return progress;
}

bool has_inventories(const metadata::Bucket& bucket) {
  const auto is_inventory = [](const metadata::Document& document) { return document.kind() == metadata::DOCUMENT_INVENTORY; };
  return std::ranges::any_of(bucket.documents(), is_inventory);
}

bool is_same(const s3::Inventory& one, const s3::Inventory& other) {
  return one.SerializeAsString() == other.SerializeAsString();
}

}  // namespace

Inventories::Inventories(metadata::Metadata& metadata, Clock& clock, Rng& rng, Deliver deliver, InventoriesOptions options)
    : Periodic(clock, {"inventories", "cannot write inventories, will retry",
                       std::min(kNewsInterval, inventory_interval(options.day))}),
      metadata_(metadata),
      clock_(clock),
      rng_(rng),
      deliver_(std::move(deliver)),
      options_(options),
      limit_(clock, options.entries_per_second),
      claims_(metadata, clock, "inventories/") {}

void Inventories::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_inventories_total", "Bucket inventories written.", "", lists_);
  registry.add("gabion_inventories_failed_total", "Failed attempts to write a bucket inventory.", "", failures_);
}

task<Result<void>> Inventories::step(Context ctx) {
  if (!co_await has_news(ctx) && clock_.now() < next_look_) co_return skipped();
  const auto done = co_await look_for_lists(ctx);
  next_look_ = clock_.now() + inventory_interval(options_.day);
  co_return done;
}

// Whether a bucket with inventories has changed since the last call.
task<bool> Inventories::has_news(Context ctx) {
  const auto changes = co_await metadata_.directory_changes(lagging(ctx), directory_);
  if (!changes) co_return false;
  directory_ = changes->position;
  co_return !changes->known || std::ranges::any_of(changes->changed, has_inventories);
}

task<Result<void>> Inventories::look_for_lists(Context ctx) {
  CO_TRY(const AllWanted wanted, co_await find_wanted(ctx));
  CO_CHECK(co_await claims_.catch_up(ctx));
  CO_CHECK(co_await forget_others(ctx, wanted));
  std::vector<std::string> due;
  for (const auto& [name, one] : wanted) {
    if (is_due(name, one.inventory)) due.push_back(name);
  }
  // Nodes that look at the same moment begin with different ones.
  if (!due.empty()) std::rotate(due.begin(), due.begin() + static_cast<std::ptrdiff_t>(rng_.below(due.size())), due.end());
  for (const std::string& name : due) {
    CO_CHECK(co_await claims_.catch_up(ctx));
    if (stopping()) break;
    const Wanted& one = wanted.find(name)->second;
    if (!is_due(name, one.inventory)) continue;
    const auto written = co_await write_list(ctx, name, one);
    // conflict: another node was faster.
    if (written || written.error().code == Errc::conflict || stopping()) continue;
    failures_.add();
    LOG(warn, "reports", "cannot write an inventory, will retry",
        field("bucket", one.bucket.name()), field("id", one.inventory.id()),
        field("error", written.error().message));
  }
  co_return Result<void>();
}

task<Result<Inventories::AllWanted>> Inventories::find_wanted(Context ctx) {
  AllWanted out;
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  for (const metadata::Bucket& bucket : buckets) {
    if (!has_inventories(bucket)) continue;
    const auto document = co_await metadata_.document(ctx, bucket.id(), metadata::DOCUMENT_INVENTORY);
    if (!document && document.error().code == Errc::not_found) continue;  // removed meanwhile
    if (!document) co_return document.error();
    s3::Inventories all;
    if (!all.ParseFromString(document->content())) continue;  // GetBucketInventoryConfiguration says so
    for (const s3::Inventory& inventory : all.inventories()) {
      if (inventory.enabled()) out[fmt::format("{:016x}/{}", bucket.id(), inventory.id())] = Wanted{bucket, inventory};
    }
  }
  co_return out;
}

bool Inventories::is_due(std::string_view name, const s3::Inventory& inventory) const {
  const upkeep::Claims::Claim claim = claims_.find(name);
  if (claim.revision == 0) return true;
  const ListProgress progress = progress_in(claim);
  // One of its own that this node is not at was interrupted when it died.
  if (progress.finished_us() == 0) return progress.left() || progress.node() == options_.node || claims_.is_given_up(claim);
  const auto number = [&](WallMicros at) { return period_number(at, options_.day, inventory.weekly()); };
  return !is_same(progress.inventory(), inventory) || number(clock_.wall()) > number(progress.started_us());
}

task<Result<void>> Inventories::write_list(Context ctx, std::string name, Wanted wanted) {
  const upkeep::Claims::Claim claim = claims_.find(name);
  ListProgress progress = progress_in(claim);
  if (progress.finished_us() != 0 || !is_same(progress.inventory(), wanted.inventory)) progress.Clear();
  if (progress.started_us() == 0) progress.set_started_us(clock_.wall());
  *progress.mutable_inventory() = wanted.inventory;
  progress.set_node(options_.node);
  progress.set_left(false);
  CO_CHECK(co_await claims_.write(ctx, name, claim.revision, progress.SerializeAsString()));

  const auto keep_it = [&](bool advanced) { return keep(ctx, name, progress, advanced); };
  const InventoryList::ListNeeds needs{metadata_, limit_, deliver_, options_.version_ids, options_.file_bytes, keep_it};
  const auto done = co_await InventoryList(needs, std::move(wanted.bucket), progress).run(ctx);
  if (done) progress.set_finished_us(clock_.wall());
  else progress.set_left(true);
  CO_CHECK(co_await claims_.write(ctx, name, claims_.find(name).revision, progress.SerializeAsString()));
  if (done) lists_.add();
  co_return done;
}

// Tells the others now and then that this node is at it, and always what has not to be done again.
task<Result<void>> Inventories::keep(Context ctx, std::string name, const ListProgress& progress, bool advanced) {
  if (stopping()) co_return Error(Errc::cancelled, "the inventory was interrupted");
  const upkeep::Claims::Claim claim = claims_.find(name);
  if (!advanced && clock_.now() - claim.heard < upkeep::Claims::kRenewal) co_return Result<void>();
  co_return co_await claims_.write(ctx, std::move(name), claim.revision, progress.SerializeAsString());
}

// What is known of lists that nobody wants any more.
task<Result<void>> Inventories::forget_others(Context ctx, const AllWanted& wanted) {
  std::map<std::string, upkeep::Claims::Claim, std::less<>> others = claims_.all();
  for (const auto& [name, one] : wanted) others.erase(name);
  for (const auto& [name, claim] : others) {
    const auto erased = co_await claims_.erase(ctx, name, claim.revision);
    if (!erased && erased.error().code != Errc::conflict) co_return erased;
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::reports
