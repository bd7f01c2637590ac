// The request of an app that cannot show the code of device_approvals.h. The link to the approval page carries it, encrypted, so
// that the page can say who is asking although nothing is stored. Thread-safe.
#pragma once

#include <string>
#include <string_view>

#include "gateway/http/exchange.h"
#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

struct AppRequest {
  std::string digest;   // SHA-256 of the app's secret
  std::string app;      // what it calls itself, in one line
  std::string address;  // see client_address()
};

// The IP address, without a port or brackets.
std::string client_address(const http::RequestHead& head);

// Hexadecimal digits, which any node can open for 20 minutes.
std::string seal_app_request(const Backend& backend, const AppRequest& request);
// invalid if it was changed or has expired.
Result<AppRequest> open_app_request(const Backend& backend, std::string_view sealed);

}  // namespace gabion::gateway::iam::api
