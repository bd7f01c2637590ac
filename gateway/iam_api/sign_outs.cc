#include "gateway/iam_api/sign_outs.h"

#include "gateway/iam_api/session.pb.h"

namespace gabion::gateway::iam::api {
namespace {

// Each of the two messages keeps the fields of the other, so the same bytes parse as both.
template <class Record>
SignOuts sign_outs_in(const Record& record) {
  SignOuts out;
  out.ParseFromString(record.SerializeAsString());
  return out;
}

template <class Record>
void add_sign_out(Record& record) {
  SignOuts counted = sign_outs_in(record);
  counted.set_count(counted.count() + 1);
  record.ParseFromString(counted.SerializeAsString());
}

}  // namespace

std::uint64_t sign_outs_of(const TenantView& tenant, std::string_view id) {
  const User* const user = tenant.user(id);
  return (user != nullptr ? sign_outs_in(*user) : sign_outs_in(tenant.data().tenant)).count();
}

Result<void> count_sign_out(TenantData& data, const Identity& who) {
  if (who.kind == Identity::Kind::root) {
    add_sign_out(data.tenant);
    return {};
  }
  const User* const known = data.users.find(who.name);
  if (known == nullptr || known->id() != who.id) return Error(Errc::not_found, "The user no longer exists.");
  User& user = *data.users.edit(who.name);
  add_sign_out(user);
  if (user.has_password()) user.mutable_password()->set_sign_outs(user.password().sign_outs() + 1);
  return {};
}

}  // namespace gabion::gateway::iam::api
