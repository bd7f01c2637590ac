// The webhooks that operators let tenants be told events at, as the configuration has them: events.webhooks = ["NAME=URL"] and
// events.authorization_files = ["NAME=FILE"]. Pure.
#pragma once

#include <string>
#include <vector>

#include "gateway/http/address.h"
#include "server/config/config.h"

namespace gabion::serve {

struct EventTarget {
  std::string name;
  gateway::http::Address address;
  std::string authorization_file;  // with the value of that header; empty: none is sent
};

// invalid, naming what is wrong.
Result<std::vector<EventTarget>> event_targets(const Config& config);

}  // namespace gabion::serve
