// Courier makes one attempt to deliver a message. Thread-safe; what it is given outlives it.
//
// Errors: denied if this message is refused for good, and exhausted if it should be repeated later. With any other code, the
// server takes no messages at present.
#pragma once

#include <string>
#include <vector>

#include "common/curl/transport.h"
#include "common/rng.h"
#include "common/stop_flag.h"
#include "server/notices/mail.h"

namespace gabion::serve {

struct Config;

class Courier {
 public:
  Courier(Clock& clock, Rng& rng, const Config& config);

  // How alarms name this cluster: by the host of web.url, or else by that of the node.
  const std::string& origin() const { return origin_; }
  // Ends all attempts within about a second.
  void stop() { stopping_.set(); }

  // With a `limit` of zero, it waits for as long as RFC 5321 asks.
  task<Result<void>> send_mail(AlarmSettings::Mail server, std::vector<std::string> to, Mail mail, Duration limit = {});
  // Without recipients, it goes to the webhook.
  task<Result<void>> send_alarm(AlarmSettings settings, std::vector<std::string> to, AlarmMessage message, Duration limit = {});
  task<Result<void>> send_heartbeat(std::string url);

 private:
  task<Result<curl::Response>> call(curl::Request request);

  Clock& clock_;
  Rng& rng_;
  const std::string origin_, console_;
  StopFlag stopping_;
};

// The scheme, host and port of a URL. The rest of a webhook's URL is a secret.
std::string server_of_url(std::string_view url);

}  // namespace gabion::serve
