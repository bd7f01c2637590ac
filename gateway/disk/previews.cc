// GET /thumbnail and GET /pdf. Both are authorized as a read of the file.
#include "gateway/disk/routes.h"
#include "gateway/links/links.h"
#include "gateway/links/preview_reply.h"
#include "gateway/links/sender.h"
#include "gateway/links/service.h"
#include "gateway/links/subtree.h"

namespace gabion::gateway::disk {

task<Outcome<>> get_preview(const Service& service, Request& request) {
  const objects::Layer& layer = service.layer;
  CO_TRY(const previews::Rendition wanted, links::wanted_rendition(request.target));
  CO_TRY(const objects::NodeRef ref, request.node_ref());
  CO_TRY(const objects::Entry file, co_await layer.trees.find(request, ref));
  request.subject = file.path();
  if (links::is_folder(file)) co_return invalid("This is a folder, not a file.");
  objects::ObjectRef version(file.path());
  if (const std::string* const revision = request.parameter("revision")) version.version = *revision;
  const objects::ReadOptions options;
  CO_TRY(const objects::OpenObject object, co_await layer.objects.open(request, version, options));
  if (!version.version && object.version().entry().node() != file.state().node()) co_return Failure(links::kMovedMeanwhile);
  const std::string& name = file.state().name();
  CO_TRY(previews::Preview preview, co_await service.links.service().previews.get(request, object, name, wanted));
  CO_CHECK(co_await layer.objects.authorize(request, "s3:GetObject", version));
  links::set_private_headers(request.exchange);
  co_return co_await links::send_preview(request.exchange, request.target, name, std::move(preview));
}

}  // namespace gabion::gateway::disk
