// Client is the Transport on libcurl: HTTP/1.1 with keep-alive, any number of requests at once. Its first request loads libcurl
// and starts one thread, which does the network and TLS work of all its requests. Thread-safe. It outlives its requests and their
// responses, and the clock outlives it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/curl/transport.h"

namespace gabion::curl {

struct Options {
  Options() = default;
  // PEM. Trusted besides the system's authorities, for which SSL_CERT_FILE and SSL_CERT_DIR name others.
  std::string ca_file;
  std::string ca_text;    // the same, from memory
  bool insecure = false;  // any certificate is accepted
  // If there are any, only a certificate with one of these keys is accepted, whatever its issuer, names and dates. See
  // pki::public_key_pin().
  std::vector<std::string> pins;
  // PEM, for servers that ask for a client certificate. Read for each connection, so they can be renewed in place.
  std::string certificate_file;
  std::string key_file;  // empty: the key is in certificate_file
  // https goes through HTTPS_PROXY, except to this machine and to the hosts in NO_PROXY. Plain http never does.
  bool use_proxy = true;

  Duration connect_time = std::chrono::seconds(10);  // the name's resolution and TLS included; shared among the host's addresses
  // The longest time in which no byte moves. Time that the caller takes to give or read a body does not count.
  Duration stall_time = std::chrono::seconds(60);
  std::optional<Duration> time;    // the default of Request::time
  std::function<bool()> stopping;  // like Request::stopping, for all requests
};

class Engine;

class Client final : public Transport {
 public:
  Client(Clock& clock, Options options);
  ~Client() override;
  task<Result<std::unique_ptr<ResponseStream>>> open(Request request) override;

 private:
  const std::unique_ptr<Engine> engine_;
};

// For checking settings early. invalid, naming the file and the cause, if the certificates or the key cannot be used.
Result<void> check(const Options& options);

}  // namespace gabion::curl
