#include "gateway/webdav/webdav_metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/webdav/methods.h"

namespace gabion::gateway::webdav {

WebDavMetrics::WebDavMetrics() : methods_(methods().size() + 1) {}

void WebDavMetrics::register_in(MetricsRegistry& registry) const {
  const auto label = [](std::size_t i) {
    return fmt::format("method=\"{}\"", i < methods().size() ? methods()[i].name : "other");
  };
  for (std::size_t i = 0; i < methods_.size(); ++i) {
    for (std::size_t status = 0; status < methods_[i].requests.size(); ++status) {
      registry.add("gabion_webdav_requests_total", "WebDAV requests by method and class of status.",
                   fmt::format("{},status=\"{}xx\"", label(i), status + 2), methods_[i].requests[status]);
    }
  }
  for (std::size_t i = 0; i < methods_.size(); ++i) {
    registry.add("gabion_webdav_request_seconds", "Latency of WebDAV requests, from the headers to the end of the response.",
                 label(i), methods_[i].latency);
  }
  registry.add("gabion_webdav_received_bytes_total", "Bytes of WebDAV request bodies.", "", bytes_in_);
  registry.add("gabion_webdav_sent_bytes_total", "Bytes of WebDAV response bodies.", "", bytes_out_);
}

void WebDavMetrics::record(const Method* method, int status, Duration latency, std::uint64_t bytes_in, std::uint64_t bytes_out) {
  PerMethod& counted = method ? methods_[static_cast<std::size_t>(method - methods().data())] : methods_.back();
  counted.requests[static_cast<std::size_t>(std::clamp(status / 100, 2, 5) - 2)].add();
  counted.latency.observe(latency);
  bytes_in_.add(bytes_in);
  bytes_out_.add(bytes_out);
}

}  // namespace gabion::gateway::webdav
