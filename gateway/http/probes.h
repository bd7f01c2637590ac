// The health probes that the S3 port and the admin port answer without credentials, under Gabion's paths and MinIO's.
#pragma once

#include <functional>
#include <optional>
#include <string_view>

#include "gateway/http/exchange.h"

namespace gabion::gateway::http {

enum class Probe { live, ready, settled, reads, writes, maintenance };

// Called on any thread. A missing function counts as healthy.
struct Health {
  std::function<bool()> ready = nullptr;           // whether the node can serve
  std::function<const char*()> failure = nullptr;  // why the node needs a restart, or nullptr if it is live
  // Decides every probe but `live`. Called only while the node is ready.
  std::function<task<bool>(Probe)> cluster = nullptr;
};

std::optional<Probe> find_probe(const RequestHead& head);
// 200, or else 412 for maintenance and 503 for the others. References must outlive the task.
task<void> answer_probe(Exchange& exchange, Probe probe, const Health& health, bool gives_reason);

}  // namespace gabion::gateway::http
