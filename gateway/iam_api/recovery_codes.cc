#include "gateway/iam_api/recovery_codes.h"

#include "common/crypto/digest.h"
#include "gateway/iam/one_time.h"
#include "gateway/iam_api/own_record.h"
#include "gateway/iam_api/second_factor.h"
#include "gateway/iam_api/typed_code.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kRecoveryCodes = 10, kRecoveryCodeBytes = 10;

std::string recovery_digest(const User& user, std::string_view code) { return sha256(as_bytes(user.id() + bytes_of_code(code))); }

}  // namespace

bool is_recovery_code(std::string_view typed) { return bytes_of_code(typed).size() == kRecoveryCodeBytes; }

task<Result<std::vector<std::string>>> renew_recovery_codes(const Backend& backend, Context ctx, IdentityPtr who) {
  std::vector<std::string> codes(kRecoveryCodes, std::string(kRecoveryCodeBytes, '\0'));
  for (std::string& code : codes) {
    backend.rng.fill(std::as_writable_bytes(std::span(code)));
    code = format_code(code);
  }
  const OwnEdit edit = [&codes](const TenantData& data, User& user) -> Result<void> {
    if (!has_second_factor(data, user.id())) return Error(Errc::invalid, "Turn on two-factor authentication first.");
    user.clear_recovery_codes();
    for (const std::string& code : codes) user.add_recovery_codes(recovery_digest(user, code));
    return {};
  };
  CO_CHECK(co_await change_own_record(backend, ctx, std::move(who), edit));
  co_return codes;
}

task<Result<bool>> take_recovery_code(const Backend& backend, Context ctx, IdentityPtr who, std::string typed) {
  const OwnEdit edit = [&typed](const TenantData&, User& user) -> Result<void> {
    const std::string digest = recovery_digest(user, typed);
    if (erase_where(*user.mutable_recovery_codes(), [&](const std::string& each) { return each == digest; })) return {};
    return Error(Errc::not_found, "there is no such recovery code");
  };
  const auto taken = co_await change_own_record(backend, ctx, std::move(who), edit);
  if (!taken && taken.error().code != Errc::not_found) co_return taken.error();
  co_return taken.has_value();
}

}  // namespace gabion::gateway::iam::api
