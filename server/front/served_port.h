// ServedPort is one HTTP port of a node, with its metrics and its record of requests that never reach a handler.
#pragma once

#include "gateway/audit/refusals.h"
#include "gateway/http/server.h"
#include "server/config/http_options.h"

namespace gabion::serve {

class ServedPort {
 public:
  // All of it outlives the port.
  struct Needs {
    const Config& config;
    std::vector<Executor> threads;
    Clock& clock;
    Rng& rng;
    MetricsRegistry& registry;
    gateway::http::ReserveMemory reserve_memory = nullptr;
    gateway::http::ResponseBudget* responses = nullptr;
    gateway::audit::Refusals* refusals = nullptr;  // nullptr: there is no audit log
  };
  // Without an address the port has no metrics, and must not be started.
  ServedPort(Needs needs, HttpPort kind, std::string address);

  Result<void> start(gateway::http::Handler& handler, const std::shared_ptr<net::TlsContext>& tls);
  task<void> stop(Duration grace) { return server_->stop(grace); }
  std::string name() const { return std::string(port_name(kind_)) + " port"; }
  std::uint16_t number() const { return number_; }  // 0: it does not listen. Thread-safe

 private:
  const Needs needs_;
  const HttpPort kind_;
  const std::string address_;
  gateway::http::HttpMetrics metrics_;
  std::unique_ptr<gateway::http::HttpServer> server_;
  std::atomic<std::uint16_t> number_{0};
};

}  // namespace gabion::serve
