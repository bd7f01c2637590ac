#include "common/encoding.h"
#include "gateway/iam/account_edits.h"
#include "gateway/iam/limit_rules.h"

namespace gabion::gateway::iam {
namespace {

// Below this a body would take so long that clients give up.
constexpr std::uint64_t kBandwidthMin = 64 * KiB;
constexpr std::size_t kContainerNameMax = 256;

bool is_of_users(Limited::Kind kind) { return kind == Limited::Kind::user || kind == Limited::Kind::new_users; }

Result<void> check_limits(const Limits& limits, Limited::Kind kind) {
  if ((limits.has_buckets() || limits.has_soft_buckets()) && kind == Limited::Kind::bucket) {
    return Error(Errc::invalid, "a bucket count limit applies only to tenants and users");
  }
  if (limits.has_deduplicate() && is_of_users(kind)) {
    return Error(Errc::invalid, "deduplication is set for tenants and buckets, not for users");
  }
  if (limits.has_compress() && is_of_users(kind)) {
    return Error(Errc::invalid, "compression is set for tenants and buckets, not for users");
  }
  for (const std::uint64_t rate : {limits.bytes_in_per_second(), limits.bytes_out_per_second()}) {
    if (rate != 0 && rate < kBandwidthMin) return Error(Errc::invalid, "the minimum bandwidth limit is 64 KiB per second");
  }
  return check_below_ceiling(limits);
}

Accounts::LimitsEdit with_ceiling(Accounts::LimitsEdit edit) {
  return [edit = std::move(edit)](Limits& limits) {
    edit(limits);
    Limits& ceiling = *limits.mutable_ceiling();
    edit(ceiling);
    ceiling.clear_deduplicate();
    ceiling.clear_compress();
    if (ceiling.ByteSizeLong() == 0) limits.clear_ceiling();
  };
}

Result<void> edit_defaults(Tenant& tenant, const Accounts::LimitsEdit& edit, Limited::Kind kind) {
  Limits& limits = is_of_users(kind) ? *tenant.mutable_new_users() : *tenant.mutable_new_tenants();
  edit(limits);
  TRY_OK(check_limits(limits, kind));
  if (tenant.new_users().ByteSizeLong() == 0) tenant.clear_new_users();
  if (tenant.new_tenants().ByteSizeLong() == 0) tenant.clear_new_tenants();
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
Result<void> check_bucket_name(const std::string& name) {
  if (name.empty() || name.size() > kContainerNameMax || name.find_first_of(std::string_view("/\0", 2)) != std::string::npos ||
      !is_valid_utf8(name)) {
    return Error(Errc::invalid, fmt::format("'{}' is not a valid bucket name", name));
  }
  return {};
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
  if (what.kind == Limited::Kind::bucket) CO_CHECK(check_bucket_name(what.name));
  const bool is_default = what.kind == Limited::Kind::new_users || what.kind == Limited::Kind::new_tenants;
  if (what.kind == Limited::Kind::new_tenants && (!actor.by->operates || actor.tenant != kDefaultTenant)) {
    co_return Error(Errc::invalid, "only an operator sets the limits of new tenants, in the tenant 'default'");
  }
  const bool tenant_may_edit = what.kind != Limited::Kind::tenant && what.kind != Limited::Kind::new_tenants;
  if (actor.by->operates && tenant_may_edit) edit = with_ceiling(std::move(edit));
  co_return co_await change(ctx, std::move(actor), [is_default, &what, &edit](TenantData& data) {
    if (is_default) return edit_defaults(data.tenant, edit, what.kind);
    if (what.kind == Limited::Kind::tenant) return edit_limits(data.tenant, edit, what.kind);
    if (what.kind == Limited::Kind::bucket) return edit_bucket(data, what.name, edit);
    const auto found = find(data.users, "user", what.name);
    return found ? edit_limits(*data.users.edit(what.name), edit, what.kind) : Result<void>(found.error());
  });
}

}  // namespace gabion::gateway::iam
