#include "server/admin/disk_call.h"

#include "common/log.h"

namespace gabion::serve {
namespace {

task<void> create_home_disk(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr user) {
  DiskCall call(layer, ctx, user, gateway::objects::Step("ListDisks", "GET", ""));
  const auto disks = co_await layer.disks.sign_in(*call);
  if (disks || disks.error().code->status < 500) co_return;
  LOG(warn, "disk", "cannot create a home disk", field("user", user->arn), field("error", disks.error().message));
}

}  // namespace

DiskCall::Origin::Origin(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr who) : Call(ctx) {
  identity = std::move(who);
  version_ids = layer.options().version_ids;
}

gateway::objects::Transport DiskCall::Origin::transport() const {
  gateway::objects::Transport out;
  out.encrypted = true;  // the call itself crosses no network
  return out;
}

gateway::objects::Summary DiskCall::Origin::summary() const {
  gateway::objects::Summary out;
  out.api = "admin";
  return out;
}

DiskCall::DiskCall(const gateway::objects::Layer& layer, Context ctx, gateway::iam::IdentityPtr identity,
                   gateway::objects::Step step)
    : origin_(layer, ctx, std::move(identity)), call_(layer, origin_, std::move(step)) {}

std::function<task<void>(Context, gateway::iam::IdentityPtr)> home_disk_hook(const gateway::objects::Layer& layer) {
  return [&layer](Context ctx, gateway::iam::IdentityPtr user) { return create_home_disk(layer, ctx, std::move(user)); };
}

}  // namespace gabion::serve
