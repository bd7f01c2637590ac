#include "gateway/objects/rules/limits.h"

#include "gateway/audit/trail.h"
#include "gateway/limits/limiter.h"
#include "gateway/objects/disks/old_versions.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/serving/recording.h"

namespace gabion::gateway::objects {
namespace {

Outcome<> kept(const Call& call, const Result<void>& result) {
  if (result) return {};
  if (result.error().code == Errc::too_large && call.bucket.share) {
    return Failure(kQuotaExceeded, "There is not enough room in your quota, or in that of the shared folder's disk or tenant.");
  }
  if (result.error().code == Errc::too_large) return Failure(kQuotaExceeded, result.error().message);
  if (result.error().code == Errc::exhausted) return Failure(s3::kSlowDown);  // the client's doing: no fault to log
  return failure(call, result.error());
}

}  // namespace

task<Outcome<>> begin_within_limits(const Backend& backend, Call& call) {
  limits::Permit* const permit = call.state.permit;
  const audit::Trail* const trail = backend.companions.audit;
  if (trail != nullptr && trail->is_strict() && !trail->works() && changes_something(call)) {
    co_return Failure(s3::kServiceUnavailable, "The audit log of this server cannot be written, so it rejects changes.");
  }
  if (call.state.began || permit == nullptr) {
    call.state.began = true;
    co_return Outcome<>();
  }
  const iam::Identity* const who = call.identity.get();
  const std::string& owner = call.bucket.record.owner();
  limits::Claim claim;
  claim.sender = who ? std::string_view(who->tenant) : std::string_view(owner);
  claim.owner = owner.empty() ? claim.sender : std::string_view(owner);
  if (who) claim.user = who->kind == iam::Identity::Kind::federated && !who->asker.empty() ? who->asker : who->id;
  claim.bucket = call.bucket.record.name();
  call.context.tenant = limits::tenant_number(claim.sender);
  call.set_tenant(claim.sender);  // also of those whom a bucket's owner lets in unnamed
  CO_CHECK(kept(call, co_await permit->begin(call.context, claim)));
  call.context.shared = permit->is_shared();
  // Turns become free many at once, when a commit is over.
  if (permit->has_waited()) co_await call.wait_for_round();
  call.state.began = true;
  if (are_rights_old(backend, call)) CO_CHECK(co_await renew_rights(backend, call));
  co_return Outcome<>();
}

Outcome<> check_may_store(const Backend& backend, const Call& call, std::string_view tenant) {
  if (!backend.credentials.traits(tenant).read_only || (call.service && call.service->name == kLogService)) return {};
  // The holder of a link or a temporary URL acts as its creator, but is a stranger.
  const bool is_member = call.identity && call.identity->tenant == tenant && !call.state.find_caller && !call.visited_folder;
  return Failure(is_member ? kAccountReadOnly : s3::kAccessDenied);
}

task<Outcome<>> make_room(const Backend& backend, const Call& call, std::string_view key, std::uint64_t bytes,
                          std::uint64_t objects, bool absorbs) {
  CO_CHECK(check_may_store(backend, call, call.bucket.record.owner()));
  if (call.is_counted || call.state.permit == nullptr || !call.state.permit->has_quota()) co_return Outcome<>();
  limits::Growth growth;
  growth.amount = {bytes, objects};
  const metadata::Bucket& bucket = call.bucket.record;
  growth.bucket = bucket.id();
  growth.only_bucket = call.relocates;
  if (objects != 0 && (absorbs || bucket.versioning() == metadata::VERSIONING_NEVER)) growth.key = call.bucket.full_key(key);
  limits::Reclaim reclaim;
  if (is_disk(bucket)) reclaim = [&](limits::Shortage lack) { return erase_old_versions(backend, call, std::move(lack)); };
  co_return kept(call, co_await call.state.permit->grow(call.context, std::move(growth), std::move(reclaim)));
}

task<Outcome<>> Trees::check_room(const Call& call, std::uint64_t bytes, std::uint64_t objects) const {
  // An interrupted move can leave a file in both disks. This keeps repeated ones from growing beyond a quota.
  if (call.relocates && call.state.permit != nullptr && call.state.permit->has_quota()) {
    CO_TRY(const auto quotas, answered(call, co_await call.state.permit->byte_quotas(call.bucket.record.id())));
    for (const limits::ByteQuota& quota : quotas) {
      if (quota.used > quota.limit) co_return Failure(kQuotaExceeded);
    }
  }
  co_return co_await make_room(backend_, call, {}, bytes, objects);
}

task<Outcome<>> confirm_room(const Call& call) {
  if (call.state.permit == nullptr || !call.state.permit->has_quota()) co_return Outcome<>();
  co_return kept(call, co_await call.state.permit->confirm());
}

}  // namespace gabion::gateway::objects
