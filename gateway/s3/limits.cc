#include "gateway/s3/limits.h"

#include "gateway/limits/limiter.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

constexpr ErrorCode kQuotaExceeded{"QuotaExceeded", 403, "The quota is used up."};
constexpr ErrorCode kTooManyBuckets{"TooManyBuckets", 400, "You have attempted to create more buckets than allowed"};

S3Result<> kept(const Request& request, const Result<void>& result) {
  if (result) return {};
  if (result.error().code == Errc::too_large) return S3Error(kQuotaExceeded, result.error().message);
  if (result.error().code == Errc::exhausted) return S3Error(kSlowDown);  // the client's doing: no fault to log
  return failure(request, result.error());
}

}  // namespace

task<S3Result<>> begin_within_limits(Request& request) {
  const iam::Identity* const who = request.authentication.identity.get();
  const std::string& owner = request.bucket.record.owner();
  limits::Claim claim;
  claim.sender = who ? std::string_view(who->tenant) : std::string_view(owner);
  claim.owner = owner.empty() ? claim.sender : std::string_view(owner);
  if (who) claim.user = who->id;
  claim.bucket = request.bucket.record.name();
  request.context.tenant = limits::tenant_number(claim.sender);
  request.exchange.set_tenant(claim.sender);  // also of those whom a bucket's owner lets in unnamed
  CO_CHECK(kept(request, co_await request.permit->begin(request.context, claim)));
  request.context.shared = request.permit->is_shared();
  // Turns become free many at once, when a commit is over.
  if (request.permit->has_waited()) co_await request.exchange.wait_for_round();
  if (request.route == nullptr) co_return S3Result<>();  // a page of a website
  // The bytes of an upload count part by part.
  const bool makes_object = request.route->run == &create_multipart_upload || request.route->run == &complete_multipart_upload;
  if (makes_object) co_return co_await make_room(request, 0, 1);
  co_return S3Result<>();
}

task<S3Result<>> make_room(const Request& request, std::uint64_t bytes, std::uint64_t objects) {
  if (request.permit == nullptr || !request.permit->has_quota()) co_return S3Result<>();
  limits::Growth growth;
  growth.amount = {bytes, objects};
  const metadata::Bucket& bucket = request.bucket.record;
  if (objects != 0 && bucket.versioning() == metadata::VERSIONING_NEVER) {
    growth.bucket = bucket.id();
    growth.key = request.target.key;
  }
  co_return kept(request, co_await request.permit->grow(request.context, std::move(growth)));
}

task<S3Result<metadata::CommandResult>> commit_new_bucket(const Service& service, const Request& request,
                                                          metadata::Command command) {
  request.permit->add_quotas(*command.mutable_create_bucket());
  auto result = co_await service.metadata.commit(request.context, std::move(command));
  if (!result) co_return failure(request, result.error());
  if (result->outcome() != metadata::TOO_MANY_BUCKETS) co_return *std::move(result);
  request.permit->count_refusal();
  co_return S3Error(kTooManyBuckets);
}

task<S3Result<>> confirm_room(const Request& request) {
  if (request.permit == nullptr || !request.permit->has_quota()) co_return S3Result<>();
  co_return kept(request, co_await request.permit->confirm());
}

}  // namespace gabion::gateway::s3
