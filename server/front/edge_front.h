// EdgeFront is the first handler of the S3 port. It recognises the requests of edge caches by their id and address.
// Thread-safe; what it is made from outlives it.
#pragma once

#include "gateway/http/exchange.h"
#include "server/edges/edge_store.h"

namespace gabion::serve {

class EdgeFront final : public gateway::http::Handler {
 public:
  EdgeFront(gateway::http::Handler& next, EdgeStore& edges) : next_(next), edges_(edges) {}

  task<void> handle(gateway::http::Exchange& exchange) override;

 private:
  task<void> serve_edge(gateway::http::Exchange& exchange, std::string_view id);

  gateway::http::Handler& next_;
  EdgeStore& edges_;
};

}  // namespace gabion::serve
