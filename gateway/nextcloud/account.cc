// The signed-in user as the apps see it. Its id, which is also its login name, is the one of IAM: it needs no escaping, survives
// a rename, and is never given to a namesake.
#include "gateway/iam/people.h"
#include "gateway/iam_api/call.h"
#include "gateway/nextcloud/ocs.h"
#include "gateway/nextcloud/routes.h"
#include "gateway/nextcloud/user_tree.h"

namespace gabion::gateway::nextcloud {
namespace {

// That of the home. A user who has none, or may not open it, can still use other disks.
task<Outcome<objects::Space>> home_space(const Service& service, Request& request) {
  CO_TRY(const Place home, co_await service.trees.resolve(request, ""));
  if (!home.disk) {
    CO_CHECK(co_await service.layer.buckets.admit(request));
    co_return objects::Space();
  }
  if (const auto opened = co_await service.trees.open(request, home); !opened) {
    if (opened.error().code->status >= 500) co_return opened.error();
    co_return objects::Space();
  }
  CO_TRY(const auto space, co_await service.layer.disks.space(request));
  co_return space.value_or(objects::Space());
}

json::object quota_json(const objects::Space& space) {
  constexpr int kNoQuota = -3;
  if (!space.available)
    return {{"used", space.used}, {"free", kNoQuota}, {"total", kNoQuota}, {"quota", kNoQuota}, {"relative", 0}};
  const std::uint64_t total = space.used + *space.available;
  const int percent = total == 0 ? 100 : static_cast<int>(100.0 * static_cast<double>(space.used) / static_cast<double>(total));
  return {{"used", space.used}, {"free", *space.available}, {"total", total}, {"quota", total}, {"relative", percent}};
}

}  // namespace

task<Outcome<>> show_user(const Service& service, Request& request) {
  const iam::IdentityPtr who = request.identity;
  if (!request.arguments.empty() && request.arguments.front() != who->id) {
    co_return Failure(webdav::kNotFound, "Only your own account can be read.");
  }
  CO_TRY(const objects::Space space, co_await home_space(service, request));
  const iam::TenantPtr tenant = service.accounts.directory.tenant(who->tenant);
  const auto person = tenant ? iam::find_person(*tenant, who->id) : std::nullopt;
  const std::string name(person ? person->shown() : std::string_view(who->name));
  json::object out;
  out["id"] = who->id;
  out["enabled"] = true;
  out["display-name"] = name;
  out["displayname"] = name;
  out["quota"] = quota_json(space);
  co_return co_await respond_ocs(request, std::move(out));
}

}  // namespace gabion::gateway::nextcloud
