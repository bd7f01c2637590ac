// Where messages go and how the broker is reached, as a URL says it: see docs/operate/event-brokers.md. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/http/address.h"

namespace gabion::gateway::brokers {

struct Target {
  std::string kind;  // kafka, nats or amqp
  bool tls = false;
  std::vector<http::Address> hosts;  // at least one; each authority has a port
  std::string path;                  // the topic, the subject or the virtual host
  std::string user, password_file;
  std::string cert_file, key_file;
  std::string ca_file;                       // not from the URL
  std::string sasl;                          // Kafka
  std::string token_file, credentials_file;  // NATS
  std::string exchange, routing_key;         // AMQP
};

// invalid, naming what is wrong. The message never quotes the URL, which may have a password in it.
Result<Target> parse_target(std::string_view url);

}  // namespace gabion::gateway::brokers
