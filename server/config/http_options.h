// How the ports for clients and operators are served, as the configuration says. Pure.
#pragma once

#include "gateway/http/server.h"
#include "server/config/config.h"

namespace gabion::serve {

// `tls`: nullptr for plain HTTP.
gateway::http::ServerOptions http_options(const Config& config, net::ListenAddress address,
                                          std::shared_ptr<net::TlsContext> tls);

}  // namespace gabion::serve
