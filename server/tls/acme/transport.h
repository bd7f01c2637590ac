// How the ACME client asks its server: one request at a time, over https with a certificate that is verified. Plain http is for
// loopback alone. Blocks; one thread.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <memory>
#include <string>

#include "common/curl/client.h"

namespace gabion::serve::acme {

struct Answer {
  Answer() = default;
  unsigned status = 0;
  std::string nonce;     // Replay-Nonce
  std::string location;  // Location
  Duration retry_after{};  // Retry-After; 0: none
  std::string body;
};

class Transport {
 public:
  virtual ~Transport() = default;
  // `body` is a signed request, or empty.
  virtual Result<Answer> ask(std::string_view method, const std::string& url, const std::string& body) = 0;
};

class HttpsTransport final : public Transport {
 public:
  // `ca_file` may be empty: then the system's authorities are believed. A request is given up when `stopping` says so.
  static Result<std::unique_ptr<HttpsTransport>> make(const std::string& ca_file, Clock& clock, std::function<bool()> stopping);
  Result<Answer> ask(std::string_view method, const std::string& url, const std::string& body) override;

 private:
  HttpsTransport(Clock& clock, curl::Options options) : clock_(clock), client_(clock, std::move(options)) {}

  Clock& clock_;
  asio::io_context io_{1};
  curl::Client client_;
};

}  // namespace gabion::serve::acme
