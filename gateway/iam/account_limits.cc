#include "common/encoding.h"
#include "gateway/iam/account_edits.h"

namespace gabion::gateway::iam {
namespace {

// Below this a body would take so long that clients give up.
constexpr std::uint64_t kBandwidthMin = 64 * KiB;
constexpr std::size_t kBucketNameMax = 63;
constexpr std::size_t kContainerNameMax = 256;

Result<void> check_limits(const Limits& limits, Limited::Kind kind) {
  if ((limits.has_buckets() || limits.has_soft_buckets()) && kind == Limited::Kind::bucket) {
    return Error(Errc::invalid, "a bucket count limit applies only to tenants and users");
  }
  if (limits.has_deduplicate() && kind == Limited::Kind::user) {
    return Error(Errc::invalid, "deduplication is set for tenants and buckets, not for users");
  }
  if (limits.has_compress() && kind == Limited::Kind::user) {
    return Error(Errc::invalid, "compression is set for tenants and buckets, not for users");
  }
  for (const std::uint64_t rate : {limits.bytes_in_per_second(), limits.bytes_out_per_second()}) {
    if (rate != 0 && rate < kBandwidthMin) return Error(Errc::invalid, "the minimum bandwidth limit is 64 KiB per second");
  }
  return {};
}

// Of a tenant, a user or a bucket. Nothing is left where no limit is.
template <class T>
Result<void> edit_limits(T& of, const Accounts::LimitsEdit& edit, Limited::Kind kind) {
  edit(*of.mutable_limits());
  TRY_OK(check_limits(of.limits(), kind));
  if (of.limits().ByteSizeLong() == 0) of.clear_limits();
  return {};
}

// Any name of a Swift container.
task<Result<void>> check_bucket_name(metadata::Metadata& metadata, Context ctx, std::string name) {
  if (name.empty() || name.size() > kContainerNameMax || name.find_first_of(std::string_view("/\0", 2)) != std::string::npos ||
      !is_valid_utf8(name)) {
    co_return Error(Errc::invalid, fmt::format("'{}' is not a valid bucket name", name));
  }
  if (name.size() <= kBucketNameMax && name == to_lower(name)) co_return Result<void>();
  co_return co_await check_level(metadata, ctx, metadata::kLevelSwift,
                                 "a bucket name with upper-case letters or more than 63 bytes");
}

Result<void> edit_bucket(TenantData& data, const std::string& name, const Accounts::LimitsEdit& edit) {
  const BucketLimits* const known = data.buckets.find(name);
  if (known == nullptr) TRY_OK(check_room(data.buckets));
  BucketLimits bucket = known == nullptr ? BucketLimits() : *known;
  bucket.set_name(name);
  TRY_OK(edit_limits(bucket, edit, Limited::Kind::bucket));
  if (!bucket.has_limits()) data.buckets.erase(name);
  else data.buckets.put(std::move(bucket));
  return {};
}

}  // namespace

task<Result<void>> Accounts::set_limits(Context ctx, Actor actor, Limited what, LimitsEdit edit) {
  if (what.kind == Limited::Kind::bucket) CO_CHECK(co_await check_bucket_name(*options_.metadata, ctx, what.name));
  Limits asked;
  edit(asked);
  if (asked.has_compress()) CO_CHECK(co_await check_level(*options_.metadata, ctx, metadata::kLevelCompression, "compression"));
  co_return co_await change(ctx, std::move(actor), [what = std::move(what), edit = std::move(edit)](TenantData& data) {
    if (what.kind == Limited::Kind::tenant) return edit_limits(data.tenant, edit, what.kind);
    if (what.kind == Limited::Kind::bucket) return edit_bucket(data, what.name, edit);
    const auto found = find(data.users, "user", what.name);
    return found ? edit_limits(*data.users.edit(what.name), edit, what.kind) : Result<void>(found.error());
  });
}

}  // namespace gabion::gateway::iam
