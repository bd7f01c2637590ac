// One message to a broker. A plain value.
#pragma once

#include <string>

namespace gabion::gateway::brokers {

struct Message {
  std::string key;  // chooses Kafka's partition
  std::string body;
  std::string bucket, event;  // AMQP has them as headers
};

}  // namespace gabion::gateway::brokers
