// The part of Destroyer that deletes a tenant with its data. Tenant.deletion is the job's record: it shuts the tenant's users
// out, and so ends the locking of versions. Only then is the destruction recorded, because backups obey it and it cannot be
// taken back. The accounts go last.
#include <fmt/format.h>

#include "common/log.h"
#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "maintenance/keys/destroyer.h"

namespace gabion::gateway::data {
namespace {

// Gateways learn of a suspension within a second, and requests that run renew their rights within another.
constexpr Duration kShutOutTime = std::chrono::seconds(3);

struct LockedVersions {
  std::uint64_t count = 0;
  WallMicros until = 0;  // of the one that is locked longest, as is the bucket
  std::string bucket;
};

task<Result<void>> add_locked_versions(metadata::Metadata& metadata, Context ctx, const metadata::Bucket& bucket, WallMicros now,
                                       LockedVersions& locked) {
  metadata::ListVersionsRequest request;
  request.bucket = bucket.id();
  request.attributes = true;
  for (bool more = true; more;) {
    CO_TRY(const auto page, co_await metadata.list_versions(ctx, request));
    for (const metadata::ListedVersion& version : page.versions) {
      if (version.locked_until <= now) continue;
      ++locked.count;
      if (version.locked_until > locked.until) locked = {locked.count, version.locked_until, bucket.name()};
    }
    request.key_marker = page.next_key_marker;
    request.version_marker = page.next_version_marker;
    more = page.truncated;
  }
  co_return Result<void>();
}

struct OrderedDeletion {
  iam::TenantPtr tenant;
  std::shared_ptr<const Destruction> destruction;  // nullptr: it is not recorded yet
};

task<Result<std::vector<OrderedDeletion>>> ordered_deletions(const Destroyer::DestroyerOptions& options, KeyStore& keys,
                                                             Context ctx) {
  std::vector<OrderedDeletion> out;
  const auto is_ordered = [](const iam::TenantPtr& tenant) { return tenant->data().tenant.has_deletion(); };
  if (options.directory == nullptr || std::ranges::none_of(options.directory->tenants(), is_ordered)) co_return out;
  CO_TRY(const auto tenants, co_await options.accounts->tenants(ctx));
  CO_CHECK(co_await keys.catch_up(ctx));
  const auto known = keys.known();
  for (const iam::TenantPtr& tenant : tenants) {
    const auto id = KeyId::from_raw(tenant->data().tenant.deletion().id());
    if (!id) continue;
    const auto found = known->destructions.find(*id);
    out.push_back({tenant, found == known->destructions.end() ? nullptr : found->second});
  }
  co_return out;
}

}  // namespace

task<Result<void>> Destroyer::check_unlocked(Context ctx, std::string tenant) {
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  LockedVersions locked;
  for (const metadata::Bucket& bucket : buckets) {
    if (bucket.owner() != tenant || !bucket.object_lock()) continue;
    CO_CHECK(co_await add_locked_versions(metadata_, ctx, bucket, clock_.believed(), locked));
  }
  if (locked.count == 0) co_return Result<void>();
  const std::string end = locked.until == metadata::kHeldForEver ? "the tenant lifts a legal hold" : iso_date(locked.until);
  co_return Error(Errc::denied,
                  fmt::format("Object Lock keeps {} of the tenant's versions, the last one in the bucket '{}' until {}",
                              locked.count, locked.bucket, end));
}

task<Result<KeyId>> Destroyer::order_deletion(Context ctx, std::string tenant, std::string by) {
  iam::TenantDeletion order;
  order.set_id(std::string(KeyId::random(rng_).raw()));
  order.set_by(std::move(by));
  CO_TRY(order, co_await options_.accounts->order_deletion(ctx, std::move(tenant), order));
  wake();
  co_return KeyId::from_raw(order.id()).value_or(KeyId());
}

task<Result<void>> Destroyer::begin_deletion(Context ctx, const iam::Tenant& tenant) {
  const auto unlocked = co_await check_unlocked(ctx, tenant.name());
  if (!unlocked && unlocked.error().code == Errc::denied) {
    LOG(warn, "destruction", "the tenant is not deleted", field("tenant", tenant.name()),
        field("reason", unlocked.error().message));
    co_return co_await options_.accounts->withdraw_deletion(ctx, tenant.name());
  }
  CO_CHECK(unlocked);
  Destruction what;
  what.set_deletes_tenant(true);
  what.set_id(tenant.deletion().id());
  what.set_tenant(tenant.name());
  what.set_by(tenant.deletion().by());
  co_return co_await place(ctx, std::move(what));
}

task<Result<void>> Destroyer::begin_deletions(Context ctx) {
  CO_TRY(auto deletions, co_await ordered_deletions(options_, keys_, ctx));
  std::erase_if(deletions, [](const OrderedDeletion& each) { return each.destruction != nullptr; });
  if (deletions.empty()) co_return Result<void>();
  co_await sleep_unless_stopped(kShutOutTime);
  Result<void> outcome;
  for (const OrderedDeletion& each : deletions) {
    if (stopping()) co_return skipped();
    const auto begun = co_await begin_deletion(ctx, each.tenant->data().tenant);
    if (!begun) outcome = begun.error().within("tenant " + each.tenant->name());
  }
  co_return outcome;
}

task<Result<void>> Destroyer::end_deletions(Context ctx) {
  CO_TRY(const auto deletions, co_await ordered_deletions(options_, keys_, ctx));
  const iam::IdentityPtr root = iam::root_of(std::string(iam::kDefaultTenant));
  Result<void> outcome;
  for (const OrderedDeletion& each : deletions) {
    if (!each.destruction || each.destruction->removed_us() == 0) continue;
    const auto ended = co_await options_.accounts->delete_tenant(ctx, root, each.tenant->name());
    if (!ended) outcome = ended.error().within("tenant " + each.tenant->name());
  }
  co_return outcome;
}

}  // namespace gabion::gateway::data
