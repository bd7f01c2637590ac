#include "gateway/objects/rules/swift_quotas.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/storage_classes.h"
#include "gateway/iam/accounts.pb.h"
#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kBucketsPerCount = 1000;

struct CountedQuota {
  std::string subject;  // for the error
  std::optional<std::uint64_t> bytes, objects;
  std::vector<metadata::BucketId> buckets;
};

std::optional<std::uint64_t> value_if(bool is_set, std::uint64_t value) { return is_set ? std::optional(value) : std::nullopt; }

std::string policy_of(const Container* container, const std::string& tenants_class) {
  return std::string(class_text(container && container->has_storage_class() ? container->storage_class() : tenants_class));
}

task<Outcome<std::vector<metadata::BucketId>>> buckets_with_policy(const Backend& backend, const Call& call,
                                                                   const std::string& policy, const std::string& tenants_class) {
  std::vector<metadata::BucketId> out;
  metadata::OwnedBucketsRequest request;
  request.owner = call.bucket.record.owner();
  request.limit = kBucketsPerCount;
  while (true) {
    CO_TRY(const auto page, answered(call, co_await backend.metadata.owned_buckets(call.context, request)));
    for (const metadata::Bucket& bucket : page) {
      CO_TRY(const auto container,
             answered(call, co_await backend.documents.find(call.context, bucket, metadata::DOCUMENT_SWIFT, &decode_container)));
      if (policy_of(container.get(), tenants_class) == policy) out.push_back(bucket.id());
    }
    if (page.size() < request.limit) co_return out;
    request.after = page.back().name();
  }
}

task<Outcome<std::vector<CountedQuota>>> quotas_of(const Backend& backend, const Call& call) {
  std::vector<CountedQuota> out;
  const Container* const container = call.bucket.container.get();
  if (container && (container->has_quota_bytes() || container->has_quota_objects())) {
    out.push_back({"the container's quota",
                   value_if(container->has_quota_bytes(), container->quota_bytes()),
                   value_if(container->has_quota_objects(), container->quota_objects()),
                   {call.bucket.record.id()}});
  }
  if (!call.bucket.class_quotas) co_return out;
  const std::string tenants_class = backend.credentials.default_class(call.bucket.record.owner());
  const std::string policy = policy_of(container, tenants_class);
  for (const iam::ClassQuota& quota : call.bucket.class_quotas->classes()) {
    if (quota.storage_class() != policy) continue;
    CO_TRY(auto buckets, co_await buckets_with_policy(backend, call, policy, tenants_class));
    out.push_back({"the account's quota for " + policy, value_if(quota.has_bytes(), quota.bytes()),
                   value_if(quota.has_objects(), quota.objects()), std::move(buckets)});
  }
  co_return out;
}

}  // namespace

task<Outcome<std::vector<metadata::BucketCount>>> count_current(const Backend& backend, const Call& call,
                                                                std::vector<metadata::BucketId> buckets) {
  std::vector<metadata::BucketCount> out;
  for (std::size_t at = 0; at < buckets.size(); at += kBucketsPerCount) {
    const auto batch = std::span(buckets).subspan(at, std::min(kBucketsPerCount, buckets.size() - at));
    metadata::CountRequest request;
    request.buckets.assign(batch.begin(), batch.end());
    CO_TRY(const auto page, answered(call, co_await backend.metadata.counts(call.context, std::move(request))));
    out.insert(out.end(), page.counts.begin(), page.counts.end());
  }
  if (std::ranges::all_of(out, &metadata::BucketCount::complete)) co_return out;
  co_return Failure(s3::kServiceUnavailable,
                    "The objects that were stored before the upgrade are still being counted. Please try again.");
}

task<Outcome<>> check_swift_quotas(const Backend& backend, const Call& call, std::string_view key, std::uint64_t size) {
  CO_TRY(const auto quotas, co_await quotas_of(backend, call));
  if (quotas.empty()) co_return Outcome<>();
  // The counts do not include the other writes of the batch.
  if (call.context.batched) co_return Failure(s3::kSlowDown);
  CO_TRY(const auto replaced, co_await current_version(backend, call, key));
  for (const CountedQuota& quota : quotas) {
    CO_TRY(const auto counts, co_await count_current(backend, call, quota.buckets));
    std::uint64_t bytes = 0, objects = replaced ? 0 : 1;
    for (const metadata::BucketCount& count : counts) {
      bytes += count.bytes;
      objects += count.objects;
    }
    bytes -= std::min(bytes, replaced ? replaced->size() : 0);
    if (quota.bytes && bytes + size > *quota.bytes) {
      co_return Failure(kQuotaExceeded, fmt::format("{} is {} bytes", quota.subject, *quota.bytes));
    }
    if (quota.objects && objects > *quota.objects) {
      co_return Failure(kQuotaExceeded, fmt::format("{} is {} objects", quota.subject, *quota.objects));
    }
  }
  co_return Outcome<>();
}

}  // namespace gabion::gateway::objects
