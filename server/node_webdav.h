// NodeWebDav assembles this gateway's WebDAV API. Everything it is given must outlive it.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "common/metrics.h"
#include "gateway/http/router.h"
#include "gateway/objects/layer.h"

namespace gabion::serve {

class Storage;

class NodeWebDav {
 public:
  struct Needs {
    Storage& storage;
    const gateway::objects::Layer& layer;
    Clock& clock;
    Rng& rng;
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
