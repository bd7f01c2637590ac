#include "server/front/edge_front.h"

#include <algorithm>

#include "gateway/edge/edge_exchange.h"
#include "gateway/http/forwarded.h"

namespace gabion::serve {
namespace {

// An edge is the request's client, or one of its proxies if it is in trusted_proxies.
bool came_from(const gateway::edge::Edge& edge, const gateway::http::RequestHead& head) {
  const auto is_edge = [&edge](const gateway::http::Endpoint& sender) { return is_trusted(edge.addresses, sender); };
  if (std::ranges::any_of(head.proxies, is_edge)) return true;
  const auto client = gateway::http::Endpoint::parse(head.peer);
  return client && is_edge(*client);
}

}  // namespace

task<void> EdgeFront::handle(gateway::http::Exchange& exchange) {
  const std::string* const id = exchange.head().find("x-gabion-edge");
  return id == nullptr ? next_.handle(exchange) : serve_edge(exchange, *id);
}

task<void> EdgeFront::serve_edge(gateway::http::Exchange& exchange, std::string_view id) {
  std::optional<EdgeStore::EdgePtr> edge = edges_.recent(id);
  for (; !edge; edge = edges_.recent(id)) co_await edges_.refresh();
  if (*edge && came_from(**edge, exchange.head())) {
    const auto opened = edges_.opened_contents();
    gateway::edge::EdgeExchange through(exchange, **edge, *opened);
    co_await next_.handle(through);
    co_return;
  }
  exchange.set_header("x-gabion-edge-problem",
                      *edge ? "the edge is not registered for the sender " + exchange.head().peer : "the edge is not registered");
  co_await next_.handle(exchange);
}

}  // namespace gabion::serve
