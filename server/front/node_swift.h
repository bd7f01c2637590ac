// NodeSwift assembles this gateway's Swift API. Everything it is given must outlive it.
#pragma once

#include <functional>
#include <memory>

#include "common/metrics.h"
#include "gateway/http/router.h"
#include "gateway/objects/layer.h"
#include "server/config/config.h"

namespace gabion::serve {

class Storage;

class NodeSwift {
 public:
  struct Needs {
    const Config& config;
    Storage& storage;
    const gateway::objects::Layer& layer;
    Clock& clock;
    std::function<bool(std::string_view host)> names_bucket;  // true if the host is an S3 bucket or website
    std::function<bool()> ready;
  };
  // Fails if the CA file for Keystone cannot be read.
  static Result<std::unique_ptr<NodeSwift>> open(Needs needs, MetricsRegistry& registry);
  ~NodeSwift();

  void add_routes(gateway::http::Router& router);

 private:
  struct Parts;
  explicit NodeSwift(std::unique_ptr<Parts> parts);

  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
