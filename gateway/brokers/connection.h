// A connection to a broker through its client library. Every function blocks. For one thread at a time.
#pragma once

#include <memory>
#include <vector>

#include "common/stop_flag.h"
#include "gateway/brokers/message.h"
#include "gateway/brokers/target.h"

namespace gabion::gateway::brokers {

inline constexpr int kConnectSeconds = 5, kConfirmSeconds = 10;
inline constexpr std::size_t kPemBytesMax = 4 << 20;

class Connection {
 public:
  Connection() = default;
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;
  virtual ~Connection() = default;

  // Once. It connects to the first host, or leaves the choice to the library. `secret` is the password or the token.
  virtual Result<void> open(const Target& target, const std::string& secret) = 0;
  // Succeeds when the broker has confirmed every message. After an error any of them may have arrived, and only would_block
  // leaves the connection usable. end_of_stream: it was lost. too_large: the broker may take fewer or other messages.
  virtual Result<void> publish(const std::vector<Message>& messages, const StopFlag& cancelled) = 0;
};

// Not yet opened. unavailable: the library is not installed.
Result<std::unique_ptr<Connection>> kafka_connection();
Result<std::unique_ptr<Connection>> nats_connection();
Result<std::unique_ptr<Connection>> amqp_connection();

}  // namespace gabion::gateway::brokers
