// Who gets a copy of the log elsewhere: a webhook or a syslog server. A receiver gets whole lines, some hundred at a time, and
// again those of a call that failed.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "common/curl/transport.h"
#include "common/net/byte_stream.h"
#include "common/result.h"
#include "common/task.h"

namespace gabion::gateway::audit {

class Receiver {
 public:
  virtual ~Receiver() = default;
  // too_large: the receiver may take fewer lines at once.
  virtual task<Result<void>> send(std::string lines) = 0;
};

// How to get a new connection to a receiver. The host's certificate was verified when it is one with TLS, or will be before
// the first byte is sent.
class Dialer {
 public:
  virtual ~Dialer() = default;
  virtual task<Result<std::unique_ptr<net::ByteStream>>> dial(TimePoint deadline) = 0;
};

// POSTs the lines (application/x-ndjson). Any status of 200 to 299 says that the receiver has them.
class Webhook final : public Receiver {
 public:
  // `authorization` is the value of that header, and may be empty.
  Webhook(curl::Transport& transport, std::string url, std::string authorization)
      : transport_(transport), url_(std::move(url)), authorization_(std::move(authorization)) {}
  task<Result<void>> send(std::string lines) override;

 private:
  curl::Transport& transport_;
  const std::string url_;
  const std::string authorization_;
};

// A record as a message of RFC 5424: facility "log audit", severity "informational", the line as its text.
std::string syslog_message(std::string_view host, std::string_view line);
std::vector<std::string> syslog_messages(std::string_view host, std::string_view lines);

// Syslog over TCP (RFC 6587) or TLS (RFC 5425), each message after its length. The protocol knows no answers, so each call has a
// connection of its own, and succeeds only if the server reads it to the end and closes it in order.
class SyslogStream final : public Receiver {
 public:
  SyslogStream(Dialer& dialer, Clock& clock, std::string host) : dialer_(dialer), clock_(clock), host_(std::move(host)) {}
  task<Result<void>> send(std::string lines) override;

 private:
  Dialer& dialer_;
  Clock& clock_;
  const std::string host_;  // this machine
};

}  // namespace gabion::gateway::audit
