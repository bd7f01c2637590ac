// NodeLinks assembles this gateway's share links: their pages under /_s/, and the sweep that deletes dead ones. Everything it is
// given must outlive it.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "gateway/console/bundle.h"
#include "gateway/http/router.h"
#include "gateway/iam/notices.h"
#include "gateway/links/links.h"
#include "gateway/objects/layer.h"
#include "gateway/previews/previews.h"
#include "server/process/services.h"

namespace gabion::serve {

class Storage;

class NodeLinks {
 public:
  struct Needs {
    Storage& storage;
    const gateway::objects::Layer& layer;
    gateway::console::Bundle bundle;
    std::function<bool(std::string_view host)> names_bucket;  // true if the host is an S3 bucket or website
    gateway::iam::Notices& notices;
  };
  explicit NodeLinks(Needs needs);
  ~NodeLinks();

  gateway::links::Links& links();
  gateway::previews::Previews& previews();  // the disk API uses them too
  // Also if disk.links is off: as an S3 request, a link would have its token written to the audit log.
  void add_routes(gateway::http::Router& router);

  void add_to(Services& services, const Executor& executor);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
