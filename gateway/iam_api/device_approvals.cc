#include "gateway/iam_api/device_approvals.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "gateway/iam/names.h"
#include "gateway/iam/one_time.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/typed_code.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::chrono::minutes kApprovalLifetime(5);
constexpr int kApprovalsMax = 200;  // in a tenant; a user has one

task<Result<std::optional<DeviceGrant>>> consume_approval(const Backend& backend, Context ctx, TenantPtr tenant,
                                                          DeviceApproval approval) {
  bool is_taken = false;
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    const auto is_same = [&](const DeviceApproval& each) { return each.secret().digest() == approval.secret().digest(); };
    is_taken = erase_where(*data.tenant.mutable_device_approvals(), is_same);
    return {};
  };
  const Actor root(root_of(tenant->name(), tenant->data().tenant.id()));
  CO_CHECK(co_await backend.accounts.change(ctx, root, edit));
  if (!is_taken) co_return std::optional<DeviceGrant>();
  auto user = std::make_shared<Identity>(*tenant->identity(approval.secret().creator()));
  if (approval.mfa_us() != 0) user->mfa_us = approval.mfa_us();
  co_return std::optional(DeviceGrant{std::move(user), approval.name(), approval.password_us()});
}

}  // namespace

Result<void> check_device_allowed(const http::RequestHead& head, const Identity& user, WallMicros now) {
  constexpr std::string_view kAction = "iam:CreateAccessKey";
  if (decide_own(user, RequestFacts(head, &user, {}, now), kAction, user.arn) != policy::Decision::denied) return {};
  return Error(Errc::denied, fmt::format("A policy denies {} to {}, and a device is an access key.", kAction, user.arn));
}

std::string approval_code(std::string_view digest) { return format_code(hmac_sha256(digest, "gabion device code").substr(0, 4)); }

task<Result<void>> approve_device(const Backend& backend, Context ctx, DeviceGrant grant, std::string digest, std::string code) {
  CO_CHECK(check_device_name(grant.name));
  constexpr std::size_t kDigestBytes = 32;
  if (digest.size() != kDigestBytes) co_return Error(Errc::invalid, "The address of this page is incomplete. Copy all of it.");
  if (format_code(bytes_of_code(code)) != approval_code(digest))
    co_return Error(Errc::invalid, "That is not the code that the device shows.");
  DeviceApproval approval;
  *approval.mutable_secret() = make_one_time(std::move(digest), grant.user->id, kApprovalLifetime, backend.clock);
  approval.set_name(grant.name);
  approval.set_password_us(grant.password_us);
  approval.set_mfa_us(grant.user->mfa_us.value_or(0));
  const Accounts::Edit edit = [&](TenantData& data) -> Result<void> {
    auto& approvals = *data.tenant.mutable_device_approvals();
    erase_where(approvals, [&](const DeviceApproval& each) {
      return each.secret().creator() == grant.user->id || has_expired(each.secret(), backend.clock);
    });
    if (approvals.size() >= kApprovalsMax)
      return Error(Errc::exhausted, "Too many devices are signing in. Try again in five minutes.");
    *approvals.Add() = approval;
    return {};
  };
  const Actor root(root_of(grant.user->tenant, grant.user->account));
  co_return co_await backend.accounts.change(ctx, root, edit);
}

task<Result<std::optional<DeviceGrant>>> take_approval(const Backend& backend, Context ctx, std::string digest) {
  for (const TenantPtr& tenant : backend.directory.tenants()) {
    for (const DeviceApproval& approval : tenant->data().tenant.device_approvals()) {
      if (is_redeemable(approval.secret(), digest, *tenant, backend.clock))
        co_return co_await consume_approval(backend, ctx, tenant, approval);
    }
  }
  co_return std::optional<DeviceGrant>();
}

}  // namespace gabion::gateway::iam::api
