// NodeWebDav assembles this gateway's WebDAV API. Everything it is given must outlive it.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "common/metrics.h"
#include "gateway/http/router.h"
#include "gateway/moves/mover.h"
#include "gateway/objects/layer.h"
#include "gateway/webdav/locks.h"

namespace gabion::serve {

class Storage;

// Every gateway reads the locks, also one that serves no WebDAV.
std::unique_ptr<gateway::webdav::LockPages> open_lock_pages(Storage& storage);

class NodeWebDav {
 public:
  struct Needs {
    Storage& storage;
    const gateway::objects::Layer& layer;
    gateway::webdav::Locks& locks;
    gateway::moves::Mover& mover;
    std::function<bool(std::string_view host)> names_bucket;  // true if the host is an S3 bucket or website
  };
  NodeWebDav(Needs needs, MetricsRegistry& registry);
  ~NodeWebDav();

  void add_routes(gateway::http::Router& router);

 private:
  struct Parts;

  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
