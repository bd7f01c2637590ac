#include "server/front/served_port.h"

#include <fmt/format.h>

#include "server/config/addresses.h"

namespace gabion::serve {

ServedPort::ServedPort(Needs needs, HttpPort kind, std::string address)
    : needs_(std::move(needs)), kind_(kind), address_(std::move(address)) {
  if (!address_.empty()) metrics_.register_with(needs_.registry, fmt::format("port=\"{}\"", port_name(kind_)));
}

Result<void> ServedPort::start(gateway::http::Handler& handler, const std::shared_ptr<net::TlsContext>& tls) {
  TRY(const net::ListenAddress address, listen_address(address_));
  gateway::http::ServerOptions options = http_options(needs_.config, kind_, address, tls);
  options.reserve_memory = needs_.reserve_memory;
  options.responses = needs_.responses;
  if (needs_.refusals != nullptr) {
    options.on_refusal = [this](std::string_view peer, const gateway::http::Refusal& refusal) {
      gateway::audit::Event event;
      event.type = port_name(kind_);
      event.source = peer;
      event.error = refusal.code;
      event.detail = refusal.message;
      event.status = refusal.status;
      needs_.refusals->note(event);
    };
  }
  server_ = std::make_unique<gateway::http::HttpServer>(needs_.threads, needs_.clock, needs_.rng, handler, options, metrics_);
  TRY(number_, server_->start());
  return {};
}

}  // namespace gabion::serve
