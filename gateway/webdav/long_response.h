// LongResponse sends a 207 response while it is written, so that its length does not decide its memory. A short one has a
// Content-Length, and a long one is chunked. It belongs to the request's task.
#pragma once

#include <string>

#include "gateway/webdav/request.h"

namespace gabion::gateway::webdav {

class LongResponse {
 public:
  // `start` opens the root element. A response is long from `chunk_bytes` on.
  LongResponse(Request& request, std::string start, std::size_t chunk_bytes)
      : request_(request), chunk_bytes_(chunk_bytes), unsent_(std::move(start)), hold_(request.exchange.response_account()) {}

  // Append to it, and then call flush_if_full().
  std::string& text() { return unsent_; }
  task<Outcome<>> flush_if_full();
  // A failure after this cuts the response off, which every client notices.
  task<Outcome<>> flush();
  // `end` closes the root element.
  task<Outcome<>> finish(std::string_view end);

 private:
  Request& request_;
  const std::size_t chunk_bytes_;
  std::string unsent_;
  http::ResponseHold hold_;
};

}  // namespace gabion::gateway::webdav
