// Calls into the object layer for requests that arrive on the admin port, which the admin API and the console audit themselves.
#pragma once

#include <functional>

#include "gateway/http/exchange.h"
#include "gateway/objects/inner_call.h"

namespace gabion::gateway::iam {
class TenantView;
}

namespace gabion::serve {

Error admin_error_of(const gateway::objects::Failure& failure);

template <class T>
Result<T> for_admin(gateway::objects::Outcome<T> outcome) {
  if (!outcome) return admin_error_of(outcome.error());
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(outcome);
}

// The tenant's root, without the rights of an operator.
gateway::iam::IdentityPtr root_of_view(const gateway::iam::TenantView& tenant);
Result<void> check_not_suspended(const gateway::iam::TenantView& tenant);

// One call, with the rate limits and quotas of `identity`. It belongs to one task; the layer outlives it.
class DiskCall {
 public:
  // Policy conditions on the source address and on TLS apply to `client`, which outlives the call. An operator's call has none.
  DiskCall(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr identity, gateway::objects::Step step,
           const gateway::http::RequestHead* client = nullptr);

  gateway::objects::Call& operator*() { return call_; }

 private:
  class Origin final : public gateway::objects::Call {
   public:
    Origin(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr who,
           const gateway::http::RequestHead* client);

    gateway::objects::Transport transport() const override;
    gateway::objects::Summary summary() const override;
    gateway::objects::AccessDetails access_details() const override { return {}; }

   private:
    const gateway::http::RequestHead* const client_;
  };

  const Origin origin_;
  gateway::objects::InnerCall call_;
};

// For Console::Options::on_sign_in: creates the user's home disk, with an audit record. A failure is logged and does not
// prevent the sign-in.
std::function<task<void>(gateway::http::Exchange&, gateway::iam::IdentityPtr)> home_disk_hook(
    const gateway::objects::Layer& layer);

}  // namespace gabion::serve
