// Changes that the server makes to a signed-in user's record, whatever the user's policies allow. The backend must outlive the
// task.
#pragma once

#include <functional>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

using OwnEdit = std::function<Result<void>(const TenantData& data, User& user)>;

// As Accounts::change(). not_found if the user no longer exists.
inline task<Result<void>> change_own_record(const Backend& backend, Context ctx, IdentityPtr who, OwnEdit edit) {
  const Accounts::Edit within = [&](TenantData& data) -> Result<void> {
    User* const user = data.users.edit(who->name);
    if (user == nullptr || user->id() != who->id) return Error(Errc::not_found, "The user no longer exists.");
    return edit(data, *user);
  };
  const Actor root(root_of(who->tenant, who->account));
  co_return co_await backend.accounts.change(ctx, root, within);
}

}  // namespace gabion::gateway::iam::api
