// Router lets several APIs share a port: it passes each request to the first route that matches it, or else to a default
// handler. Routes and handlers must outlive it. Add all routes before serving; after that it is as thread-safe as they are.
#pragma once

#include <cstddef>
#include <vector>

#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

class Route : public Handler {
 public:
  enum class Match { no, yes, undecided };

  // Runs for every request on the port, so it must be cheap.
  virtual Match match(const RequestHead& head) const = 0;
  // Called if match() is undecided. It may wait, but must not read the body or respond.
  virtual task<bool> decide(const Exchange& exchange) { co_return false; }
};

class Router final : public Handler {
 public:
  explicit Router(Handler& fallback) : fallback_(fallback) {}

  void add(Route& route) { routes_.push_back(&route); }
  task<void> handle(Exchange& exchange) override { return dispatch(exchange, 0); }

 private:
  task<void> dispatch(Exchange& exchange, std::size_t first);
  task<void> decide_and_dispatch(Exchange& exchange, std::size_t index);

  Handler& fallback_;
  std::vector<Route*> routes_;
};

}  // namespace gabion::gateway::http
