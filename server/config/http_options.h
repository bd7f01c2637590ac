// How the ports for clients and operators are served, as the configuration and the open file limit allow.
#pragma once

#include "gateway/http/server.h"
#include "server/config/config.h"

namespace gabion::serve {

enum class HttpPort { s3, admin, redirect, web };

std::string_view port_name(HttpPort port);

Result<void> check_proxies(const Config& config);

// `config` must have passed check_proxies(). `tls`: nullptr for plain HTTP.
gateway::http::ServerOptions http_options(const Config& config, HttpPort port, net::ListenAddress address,
                                          std::shared_ptr<net::TlsContext> tls);

}  // namespace gabion::serve
