#include "maintenance/tiering/recall.h"

#include "common/check.h"
#include "common/encoding.h"
#include "gateway/data/group_walk.h"
#include "gateway/usage/stock.h"
#include "metadata/cluster/edit_state.h"

namespace gabion::tiering {
namespace {

constexpr std::size_t kVersionsAtOnce = 64;
constexpr std::size_t kGarbagePerPage = 1000;
constexpr WallMicros kDay = 86'400'000'000;

task<Result<void>> recall_version(data::Core& core, Context ctx, metadata::BucketId bucket, metadata::ListedVersion listed,
                                  const Tier& tier) {
  metadata::Metadata& metadata = core.deps.metadata;
  const auto found = co_await metadata.version(ctx, bucket, listed.key, listed.version_id, metadata::Metadata::With::version);
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  // The name of a removed tier may be that of another class by now.
  if (!found || (tier.removed() && found->version.tier() != tier.id())) co_return Result<void>();
  const metadata::Version& version = found->version;
  const WallMicros now = core.deps.clock.believed();
  metadata::Command command;
  const auto address = [&](auto& operation) {
    operation.set_bucket(bucket);
    operation.set_key(listed.key);
    operation.set_version_id(listed.version_id);
  };
  metadata::TransitionVersion& transition = *command.mutable_transition_version();
  address(transition);
  transition.set_sequence(version.sequence());
  transition.set_manifest(version.manifest());
  transition.set_tier(0);
  CO_TRY(const auto result, co_await metadata.commit(ctx, command));
  if (result.detail() != "tier" || version.restored_until_us() > now + kDay) co_return Result<void>();
  address(*command.mutable_change_version());
  command.mutable_change_version()->set_restored_until_us(now + 7 * kDay);
  CO_CHECK(co_await metadata.commit(ctx, std::move(command)));
  co_return Result<void>();
}

task<Result<void>> recall_bucket(data::Core& core, Context ctx, metadata::BucketId bucket, const Tier& tier,
                                 const std::function<bool()>& stopping) {
  metadata::ListVersionsRequest request;
  request.bucket = bucket;
  request.limit = kVersionsAtOnce;
  for (bool more = true; more && !stopping();) {
    CO_TRY(auto page, co_await core.deps.metadata.list_versions(ctx, request));
    std::vector<task<Result<void>>> recalls;
    for (metadata::ListedVersion& version : page.versions) {
      if (version.storage_class == tier.storage_class())
        recalls.push_back(recall_version(core, ctx, bucket, std::move(version), tier));
    }
    const auto results = co_await gather(std::move(recalls));
    for (const Result<void>& result : results) CO_CHECK(result);
    more = page.truncated;
    request.key_marker = std::move(page.next_key_marker);
    request.version_marker = std::move(page.next_version_marker);
  }
  co_return Result<void>();
}

task<Result<bool>> has_garbage(metadata::Metadata& metadata, Context ctx, std::uint64_t tier) {
  for (data::GroupWalk groups(metadata);;) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) co_return false;
    for (metadata::ManifestId after = 0;;) {
      CO_TRY(const auto page, co_await metadata.doomed(ctx, *group, after, kGarbagePerPage));
      if (page.empty()) break;
      if (std::ranges::count(page, tier, &metadata::Doomed::tier) != 0) co_return true;
      after = page.back().manifest();
    }
  }
}

// Blocks that no manifest names remain after the cluster was put back.
task<Result<void>> empty_folder(RemoteTiers& remotes, Ledger& ledger, Context ctx, const Tier& tier) {
  GABION_CHECK(tier.removed() && !tier.abandoned(), "only the folder of a removed class is emptied");
  for (std::vector<std::string> before;;) {
    CO_CHECK(co_await ledger.check_token(ctx, tier));
    CO_TRY(const auto page, co_await remotes.list(ctx, tier.id(), {}));
    std::vector<std::string> names;
    for (const auto& entry : page.entries) {
      if (BlockId::from_hex(entry.name) || entry.name == RemoteTiers::kProbeObject) names.push_back(entry.name);
    }
    if (names.empty()) co_return Result<void>();
    if (names == before) co_return Error(Errc::unavailable, "the remote " + tier.remote() + " lists blocks that it has erased");
    for (const std::string& name : names) CO_CHECK(co_await remotes.erase(ctx, tier, name));
    before = std::move(names);
  }
}

}  // namespace

task<Result<void>> edit_tier(metadata::Metadata& metadata, Context ctx, std::uint64_t id, std::function<void(Tier&)> change) {
  const metadata::cluster::Edit edit = [&](metadata::ClusterState& state) -> Result<void> {
    const auto tier = std::ranges::find(*state.mutable_tiers(), id, &Tier::id);
    if (tier == state.mutable_tiers()->end()) return Error(Errc::not_found, "the storage class was removed");
    change(*tier);
    return {};
  };
  CO_CHECK(co_await metadata::cluster::edit_state(metadata, ctx, edit));
  co_return Result<void>();
}

task<Result<void>> recall_once(data::Core& core, Context ctx, Tier tier, std::function<bool()> stopping) {
  if (tier.removed()) {
    CO_TRY(const auto totals, co_await read_totals(core.deps.metadata, ctx));
    if (!totals.contains(tier.id())) co_return Result<void>();
  }
  CO_TRY(const auto stock, co_await gateway::usage::take_stock(core.deps.metadata, ctx, core.deps.clock.wall()));
  std::set<metadata::BucketId> finished(tier.recalled_buckets().begin(), tier.recalled_buckets().end());
  const auto is_in_tier = [&](const auto& stored) { return stored.name() == tier.storage_class() && stored.objects() != 0; };
  for (const auto& bucket : stock.buckets()) {
    if (std::ranges::none_of(bucket.classes(), is_in_tier)) continue;
    if (finished.erase(bucket.bucket()) != 0 || tier.recalled())
      CO_CHECK(co_await recall_bucket(core, ctx, bucket.bucket(), tier, stopping));
  }
  if (finished.empty()) co_return Result<void>();
  co_return co_await edit_tier(core.deps.metadata, ctx, tier.id(), [&](Tier& stored) {
    auto& buckets = *stored.mutable_recalled_buckets();
    buckets.erase(std::remove_if(buckets.begin(), buckets.end(), [&](std::uint64_t id) { return finished.contains(id); }),
                  buckets.end());
  });
}

task<Result<bool>> retire(data::Core& core, RemoteTiers& remotes, Ledger& ledger, Context ctx, Tier tier) {
  GABION_CHECK(tier.removed(), "a class that can still get blocks is not retired");
  metadata::Metadata& metadata = core.deps.metadata;
  // In this order, as blocks only go from the totals to the garbage meanwhile.
  CO_TRY(const auto totals, co_await read_totals(metadata, ctx));
  CO_TRY(const bool waits, co_await has_garbage(metadata, ctx, tier.id()));
  if (totals.contains(tier.id()) || waits) co_return false;
  if (!tier.abandoned()) {
    CO_CHECK(co_await empty_folder(remotes, ledger, ctx, tier));
    // From here on, nobody expects the token.
    CO_CHECK(co_await edit_tier(metadata, ctx, tier.id(), [](Tier& stored) { stored.set_abandoned(true); }));
    CO_CHECK(co_await remotes.erase(ctx, tier, std::string(RemoteTiers::kOwnerObject)));
  }
  CO_CHECK(co_await ledger.forget(ctx, tier.id()));
  const metadata::cluster::Edit drop = [&](metadata::ClusterState& state) {
    auto& tiers = *state.mutable_tiers();
    if (const auto found = std::ranges::find(tiers, tier.id(), &Tier::id); found != tiers.end()) tiers.erase(found);
    return Result<void>();
  };
  CO_CHECK(co_await metadata::cluster::edit_state(metadata, ctx, drop));
  co_return true;
}

}  // namespace gabion::tiering
