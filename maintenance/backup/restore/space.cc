#include "maintenance/backup/restore/space.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/shell_word.h"
#include "common/text.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/iam/record_names.h"
#include "maintenance/backup/restore/accounts.h"
#include "metadata/tiers.h"

namespace gabion::backup::restore {
namespace {

// A version's rows, and the content of a small one, are in each copy of the metadata.
constexpr std::uint64_t kRowBytes = 512, kMetadataCopies = 3;

// In bytes of STANDARD objects.
struct Demand {
  std::uint64_t local = 0;
  std::uint64_t undefined = 0;  // of remote classes that this cluster lacks
  // The largest version that passes through the drives, with the remote classes that are defined and with all.
  std::uint64_t staged = 0, staged_with_all = 0;
};

std::uint64_t as_standard(const metadata::ClusterState& state, const ClassSize& size) {
  const auto found = std::ranges::find(state.classes(), size.name(), &metadata::StorageClass::name);
  if (found == state.classes().end()) return size.bytes();
  const auto overhead = [](const auto& code) { return 1 + static_cast<double>(code.parity_shards()) / code.data_shards(); };
  return static_cast<std::uint64_t>(static_cast<double>(size.bytes()) * overhead(*found) / overhead(state));
}

bool lacks_class(const metadata::ClusterState& state, const std::string& name) {
  return metadata::tier_of_class(state.tiers(), name) == nullptr &&
         std::ranges::count(state.classes(), name, &metadata::StorageClass::name) == 0;
}

Demand demand_of(const Job& job, const metadata::ClusterState& state) {
  Demand out;
  for (const ClassSize& size : job.progress().classes()) {
    const bool is_undefined = lacks_class(state, size.name());
    const bool has_tier = metadata::tier_of_class(state.tiers(), size.name()) != nullptr;
    if (!size.is_remote() || !job.defers_tiered() || !(is_undefined || has_tier)) {
      out.local += as_standard(state, size);
      continue;
    }
    out.staged_with_all = std::max(out.staged_with_all, size.largest());
    if (has_tier) out.staged = std::max(out.staged, size.largest());
    if (is_undefined) out.undefined += size.bytes();
  }
  return out;
}

// The repository does not tell how much that saves.
bool compresses_or_deduplicates(const metadata::Record& record) {
  const auto reduces = [&record](auto entity) {
    return entity.ParseFromString(record.value()) && (entity.limits().compress() || entity.limits().deduplicate());
  };
  const std::string_view kind = gateway::iam::parse_record_name(record.key()).kind;
  return (kind == "tenant" && reduces(gateway::iam::Tenant())) || (kind == "bucket" && reduces(gateway::iam::BucketLimits()));
}

Space compare_space(const Demand& demand, std::uint64_t available, const Snapshot& snapshot) {
  Space space;
  space.set_available(available);
  space.set_needed(demand.local + demand.undefined + demand.staged);
  space.set_fit(FIT_YES);
  if (space.needed() <= available) return space;
  space.set_needed(demand.local + demand.staged_with_all);
  if (space.needed() <= available) {
    space.set_fit(FIT_WITH_REMOTE_CLASS);
  } else {
    space.set_fit(std::ranges::any_of(snapshot.accounts(), compresses_or_deduplicates) ? FIT_IF_REDUCED : FIT_NO);
  }
  return space;
}

void note_remote_classes(Tracker& tracker, const metadata::ClusterState& state, const Snapshot& snapshot) {
  const Job& job = tracker.job();
  for (const metadata::Tier& tier : snapshot.tiers()) {
    if (tier.removed()) continue;
    const std::string& name = tier.storage_class();
    const auto size = std::ranges::find(job.progress().classes(), name, &ClassSize::name);
    const std::uint64_t bytes = size == job.progress().classes().end() ? 0 : size->bytes();
    const std::string what = fmt::format("objects of the remote class {} ({})", name, format_size(bytes));
    const bool defers = job.defers_tiered() && bytes != 0;
    if (const metadata::Tier* const live = metadata::tier_of_class(state.tiers(), name); live != nullptr && defers) {
      tracker.note(fmt::format("{} are restored last, and uploaded to {}", what, metadata::location_of(*live)));
    }
    if (!lacks_class(state, name)) continue;
    const std::string_view fate =
        defers && job.progress().space().fit() != FIT_YES
            ? "do not fit on the drives. The restore brings back the remotes and all other data first, and then waits for"
            : "are restored as STANDARD, as this cluster lacks the class; to define it";
    tracker.note(fmt::format("{} {}: {}", what, fate, class_command(snapshot, name)));
  }
}

}  // namespace

ClassSize& BucketSizes::size_of(const std::string& storage_class) {
  ClassSize& size = classes_[storage_class];
  size.set_name(storage_class);
  return size;
}

void BucketSizes::count(const repository::Entry& entry) {
  const metadata::Version& version = entry.row.version();
  const bool is_inline = version.size() <= gateway::data::kInlineMax;
  has_tiered_ = has_tiered_ || version.tier() != 0;
  ClassSize& standard = size_of("");
  standard.set_bytes(standard.bytes() + kMetadataCopies * (kRowBytes + (is_inline ? version.size() : 0)));
  if (is_inline || contents_.find_or_add(entry.key, entry.row, 0)) return;
  ClassSize& size = size_of(version.storage_class());
  size.set_is_remote(size.is_remote() || version.tier() != 0);
  size.set_bytes(size.bytes() + version.size());
  size.set_largest(std::max(size.largest(), version.size()));
}

void BucketSizes::add_to(Progress& progress) const {
  for (const auto& [name, size] : classes_) {
    const auto sum = std::ranges::find(*progress.mutable_classes(), name, &ClassSize::name);
    if (sum == progress.mutable_classes()->end()) {
      *progress.add_classes() = size;
      continue;
    }
    sum->set_bytes(sum->bytes() + size.bytes());
    sum->set_largest(std::max(sum->largest(), size.largest()));
  }
}

task<Result<void>> estimate_space(const Services& services, Tracker& tracker, const Snapshot& snapshot) {
  CO_TRY(auto cluster, co_await services.metadata.cluster_state(services.soon()));
  CO_TRY(const std::uint64_t available, co_await services.free_space(services.soon()));
  const bool restores_classes = tracker.job().kind() == KIND_CLUSTER;
  for (const metadata::StorageClass& saved : snapshot.classes()) {
    if (!restores_classes) break;
    const auto note = define_class(cluster.state, saved, services.clock.wall());
    if (note && !note->empty()) tracker.note(*note);
  }
  *tracker.progress().mutable_space() = compare_space(demand_of(tracker.job(), cluster.state), available, snapshot);
  const Space& space = tracker.progress().space();
  if (space.needed() > available) {
    tracker.note(
        fmt::format("the data does not fit{}: add drives for about {} more, or the restore waits once the cluster is full",
                    space.fit() == FIT_IF_REDUCED ? " unless compression and deduplication save enough" : "",
                    format_size(space.needed() - available)));
  }
  if (restores_classes) note_remote_classes(tracker, cluster.state, snapshot);
  co_return Result<void>();
}

std::string class_command(const Snapshot& snapshot, const std::string& storage_class) {
  const metadata::Tier* const tier = metadata::tier_of_class(snapshot.tiers(), storage_class);
  std::string command = fmt::format("gabion admin class set {} --remote {}", storage_class,
                                    tier == nullptr ? "REMOTE/BUCKET" : shell_word(metadata::location_of(*tier)));
  if (tier != nullptr && !tier->remote_class().empty()) command += " --remote-class " + tier->remote_class();
  return command;
}

}  // namespace gabion::backup::restore
