#include "server/admin/disks/disk_call.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/log.h"
#include "gateway/iam/accounts.h"

namespace gabion::serve {
namespace {

task<gateway::objects::Outcome<>> create_and_record_home(const gateway::objects::Layer& layer, gateway::objects::Call& call) {
  using gateway::objects::Outcome;
  using gateway::objects::VisibleDisk;
  CO_TRY(const auto before, co_await layer.disks.list(call));
  if (std::ranges::any_of(before, &VisibleDisk::is_home)) co_return Outcome<>();
  CO_TRY(const auto after, co_await layer.disks.sign_in(call));
  const auto home = std::ranges::find_if(after, &VisibleDisk::is_home);
  if (home == after.end()) co_return Outcome<>();
  gateway::objects::InnerCall creation(layer, call, gateway::objects::Step("CreateDisk", "POST", home->name));
  creation.bucket.record = home->record;
  creation.set_detail("home disk, at a console sign-in");
  co_return co_await creation.finish(Outcome<>());
}

task<void> create_home_disk(const gateway::objects::Layer& layer, gateway::http::Exchange& exchange,
                            gateway::iam::IdentityPtr user) {
  DiskCall call(layer, exchange.context(), user, gateway::objects::Step("ListDisks", "GET", ""), &exchange.head());
  const auto done = co_await create_and_record_home(layer, *call);
  if (done || done.error().code->status < 500) co_return;
  LOG(warn, "disk", "cannot create a home disk", field("user", user->arn), field("error", done.error().message));
}

}  // namespace

Error admin_error_of(const gateway::objects::Failure& failure) {
  switch (failure.code->status) {
    case 400: return {Errc::invalid, failure.message};
    case 403: return {Errc::denied, failure.message};
    case 404: return {Errc::not_found, failure.message};
    case 500: return {Errc::internal, failure.message};
    default: return {failure.code->status < 500 ? Errc::conflict : Errc::unavailable, failure.message};
  }
}

gateway::iam::IdentityPtr root_of_view(const gateway::iam::TenantView& tenant) {
  auto root = std::make_shared<gateway::iam::Identity>(*gateway::iam::root_of(tenant.name(), tenant.data().tenant.id()));
  root->operates = false;
  return root;
}

Result<void> check_not_suspended(const gateway::iam::TenantView& tenant) {
  if (tenant.data().tenant.has_deletion()) return Error(Errc::conflict, fmt::format("tenant {} is being deleted", tenant.name()));
  if (!tenant.data().tenant.suspended()) return {};
  return Error(Errc::conflict, fmt::format("tenant {0} is suspended: run `gabion admin tenant resume {0}`", tenant.name()));
}

DiskCall::Origin::Origin(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr who,
                         const gateway::http::RequestHead* client)
    : Call(ctx), client_(client) {
  identity = std::move(who);
  version_ids = layer.options().version_ids;
}

gateway::objects::Transport DiskCall::Origin::transport() const {
  gateway::objects::Transport out;
  out.encrypted = client_ == nullptr || client_->encrypted;
  if (client_ != nullptr) out.peer = client_->peer;
  return out;
}

gateway::objects::Summary DiskCall::Origin::summary() const {
  gateway::objects::Summary out;
  out.api = "admin";
  return out;
}

DiskCall::DiskCall(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr identity,
                   gateway::objects::Step step, const gateway::http::RequestHead* client)
    : origin_(layer, ctx, std::move(identity), client), call_(layer, origin_, std::move(step)) {}

std::function<task<void>(gateway::http::Exchange&, gateway::iam::IdentityPtr)> home_disk_hook(
    const gateway::objects::Layer& layer) {
  return [&layer](gateway::http::Exchange& exchange, gateway::iam::IdentityPtr user) {
    return create_home_disk(layer, exchange, std::move(user));
  };
}

}  // namespace gabion::serve
