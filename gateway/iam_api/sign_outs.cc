#include "gateway/iam_api/sign_outs.h"

#include <algorithm>

#include "gateway/iam/one_time.h"

namespace gabion::gateway::iam::api {
namespace {

// Each of the two messages keeps the fields of the other, so the same bytes parse as both.
template <class Record>
SignOuts sign_outs_in(const Record& record) {
  SignOuts out;
  out.ParseFromString(record.SerializeAsString());
  return out;
}

SignOuts sign_outs_by(const TenantView& tenant, std::string_view id) {
  const User* const user = tenant.user(id);
  return user != nullptr ? sign_outs_in(*user) : sign_outs_in(tenant.data().tenant);
}

// Returns whether all sessions end.
template <class Record>
bool add_sign_out(Record& record, const SessionClaims* session, WallMicros now) {
  constexpr int kEndedMax = 50;
  SignOuts counted = sign_outs_in(record);
  auto& ended = *counted.mutable_ended();
  const auto is_over = [now](const SignOuts::Ended& each) { return each.expires_us() < now; };
  ended.erase(std::remove_if(ended.begin(), ended.end(), is_over), ended.end());
  const bool ends_all = session == nullptr || ended.size() >= kEndedMax;
  if (ends_all) {
    counted.set_count(counted.count() + 1);
    ended.Clear();
  } else {
    SignOuts::Ended& added = *ended.Add();
    added.set_access_key(session->access_key());
    added.set_expires_us(session->expires_us());
  }
  record.ParseFromString(counted.SerializeAsString());
  return ends_all;
}

}  // namespace

std::uint64_t sign_outs_of(const TenantView& tenant, std::string_view id) { return sign_outs_by(tenant, id).count(); }

bool has_signed_out(const TenantView& tenant, const SessionClaims& session) {
  return std::ranges::count(sign_outs_by(tenant, session.principal()).ended(), session.access_key(),
                            &SignOuts::Ended::access_key) != 0;
}

Result<void> count_sign_out(TenantData& data, const Identity& who, const SessionClaims* session, WallMicros now) {
  if (who.kind == Identity::Kind::root) {
    add_sign_out(data.tenant, session, now);
    return {};
  }
  const User* const known = data.users.find(who.name);
  if (known == nullptr || known->id() != who.id) return Error(Errc::not_found, "The user no longer exists.");
  User& user = *data.users.edit(who.name);
  if (!add_sign_out(user, session, now)) {
    erase_where(*user.mutable_sessions(), [session](const SessionNote& note) { return note.id() == session->access_key(); });
    return {};
  }
  user.clear_sessions();
  erase_where(*data.tenant.mutable_device_approvals(),
              [&who](const DeviceApproval& approval) { return approval.secret().creator() == who.id; });
  if (user.has_password()) user.mutable_password()->set_sign_outs(user.password().sign_outs() + 1);
  return {};
}

}  // namespace gabion::gateway::iam::api
