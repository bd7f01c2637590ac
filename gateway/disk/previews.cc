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
  const std::string* const revision = request.parameter("revision");
  CO_TRY(previews::Preview preview, co_await links::preview_of(service.links.service(), request, file, revision, wanted));
  links::set_private_headers(request.exchange);
  co_return co_await links::send_preview(request.exchange, request.target, file.state().name(), std::move(preview));
}

}  // namespace gabion::gateway::disk
