// Assembles this gateway's Swift API. Everything it is given must outlive the services.
#pragma once

#include "gateway/http/router.h"
#include "gateway/objects/layer.h"
#include "server/storage/storage.h"

namespace gabion::serve {

struct SwiftNeeds {
  Storage& storage;
  const gateway::objects::Layer& layer;
  std::function<bool(std::string_view host)> names_bucket;  // true if the host is an S3 bucket or website
  std::function<bool()> ready;
};
// Fails if the CA file for Keystone cannot be read.
Result<void> add_swift(const SwiftNeeds& needs, Services& services, gateway::http::Router& router);

}  // namespace gabion::serve
