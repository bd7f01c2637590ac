// GET and DELETE /locks: who has which file open over WebDAV.
#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/disk/routes.h"
#include "gateway/iam/directory.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {

task<Outcome<>> list_locks(const Service& service, Request& request) {
  if (service.layer.disks.role(request) == objects::ROLE_NONE) co_return Failure(s3::kAccessDenied);
  CO_TRY(const auto locks, co_await service.layer.trees.locks(request));
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.identity->tenant);
  json::array listed;
  for (const objects::FileLock& lock : locks) {
    json::object& out = listed.emplace_back(json::object()).get_object();
    out["path"] = lock.path;
    if (!lock.holder.empty()) out["holder"] = lock.holder;
    if (!lock.holder.empty()) name_person(out, "holder", tenant.get(), lock.creator);
    out["mine"] = lock.creator == request.identity->id;
    out["expires"] = iso_date(lock.expires);
  }
  json::object body;
  body["locks"] = std::move(listed);
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> delete_lock(const Service& service, Request& request) {
  CO_TRY(const std::string path, request.required("path"));
  request.subject = typed_path(path);
  if (service.layer.disks.role(request) == objects::ROLE_NONE) co_return Failure(s3::kAccessDenied);
  CO_CHECK(co_await service.layer.trees.unlock(request, request.subject));
  co_return co_await request.respond(json::object());
}

}  // namespace gabion::gateway::disk
