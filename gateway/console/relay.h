// Passes a browser's request on to a public API, signed with the credentials of its session. The API authenticates, authorizes,
// limits and audits it like any other request, so the console has no rights of its own. References must outlive the task.
#pragma once

#include <string>
#include <string_view>

#include "gateway/console/errors.h"
#include "gateway/console/signer.h"
#include "gateway/http/exchange.h"

namespace gabion::gateway::console {

struct Relay {
  http::Handler& api;
  const Signer& signer;
  std::string host, target;  // as the API is to see them
};

// The API has responded unless this fails.
task<Outcome<>> relay(http::Exchange& exchange, Relay to, std::string body);

// Whether the S3 request is GetObject. Content is served only by the S3 port, which is another origin.
bool reads_content(std::string_view method, std::string_view target);

// Whether a request to the console is for a thumbnail. The disk API then adds for how long the browser may keep it.
bool is_thumbnail(const http::RequestHead& head);

}  // namespace gabion::gateway::console
