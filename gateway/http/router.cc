#include "gateway/http/router.h"

namespace gabion::gateway::http {

// Not a coroutine, so that routing allocates nothing for most requests.
task<void> Router::dispatch(Exchange& exchange, std::size_t first) {
  for (std::size_t index = first; index < routes_.size(); ++index) {
    const Route::Match match = routes_[index]->match(exchange.head());
    if (match == Route::Match::yes) return routes_[index]->handle(exchange);
    if (match == Route::Match::undecided) return decide_and_dispatch(exchange, index);
  }
  return fallback_.handle(exchange);
}

task<void> Router::decide_and_dispatch(Exchange& exchange, std::size_t index) {
  if (co_await routes_[index]->decide(exchange)) {
    co_await routes_[index]->handle(exchange);
  } else {
    co_await dispatch(exchange, index + 1);
  }
}

}  // namespace gabion::gateway::http
