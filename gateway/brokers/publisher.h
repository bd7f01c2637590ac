// Publisher sends messages to one broker, connecting when it has to. The client libraries block, in places without a time limit,
// so each attempt runs on a thread of its own, which can be left behind. For one task; `clock` and `stopping` outlive it.
#pragma once

#include "gateway/brokers/connection.h"

namespace gabion::gateway::brokers {

// Whether the library is installed and the target's files can be read. It does not connect. Blocks.
Result<void> check_target(const Target& target);

class Publisher {
 public:
  Publisher(Target target, Clock& clock, const StopFlag& stopping)
      : target_(std::move(target)), clock_(clock), stopping_(stopping) {}

  // As Connection::publish(). After a failure the next host is used.
  task<Result<void>> publish(std::vector<Message> messages);

 private:
  struct Attempt;
  task<Result<void>> run(std::shared_ptr<Attempt> attempt);

  Target target_;
  Clock& clock_;
  const StopFlag& stopping_;
  std::unique_ptr<Connection> connection_;
  std::vector<std::weak_ptr<Attempt>> abandoned_;
};

}  // namespace gabion::gateway::brokers
