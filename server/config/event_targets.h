// The webhooks and brokers that tenants may send events to, as the configuration has them: events.webhooks and events.targets are
// ["NAME=URL"], and events.authorization_files is ["NAME=FILE"]. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/brokers/target.h"
#include "gateway/http/address.h"
#include "server/config/config.h"

namespace gabion::serve {

struct EventTarget {
  std::string name;
  gateway::http::Address address;
  std::string authorization_file;  // with the value of that header; empty: none is sent
  std::optional<gateway::brokers::Target> broker;  // instead of those two
  std::vector<std::string> tenants = {};           // that may use it; none: all

  std::string name_and_kind() const { return name + ":" + (broker ? broker->kind : "webhook"); }  // the end of its ARN
};

// invalid, naming what is wrong.
Result<std::vector<EventTarget>> event_targets(const Config& config);

}  // namespace gabion::serve
