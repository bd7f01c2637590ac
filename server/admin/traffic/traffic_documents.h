// The documents of the admin API about recent requests: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

// Averages over the step that ends at `time`.
struct TrafficPoint {
  Time time;
  double requests_per_second = 0, client_errors_per_second = 0, server_errors_per_second = 0, bytes_in_per_second = 0,
         bytes_out_per_second = 0;
  std::optional<double> median_seconds, p99_seconds;  // absent without requests
};
BOOST_DESCRIBE_STRUCT(TrafficPoint, (),
                      (time, requests_per_second, client_errors_per_second, server_errors_per_second, bytes_in_per_second,
                       bytes_out_per_second, median_seconds, p99_seconds))

struct Traffic {
  Time from, to;
  std::uint64_t step_seconds = 0;
  std::vector<TrafficPoint> points;       // oldest first, without the steps that no node has recorded
  std::vector<std::string> silent_nodes;  // that did not answer
};
BOOST_DESCRIBE_STRUCT(Traffic, (), (from, to, step_seconds, points, silent_nodes))

inline constexpr Operation<Traffic> kGetTraffic{"GET", "traffic/{seconds}", "GetTraffic",
                                                "Requests, latency and throughput of all nodes in the last 10 to 86400 seconds."};
inline constexpr Operation<Traffic> kGetNodeTraffic{"GET", "nodes/{node}/traffic/{seconds}", "GetNodeTraffic",
                                                    "The same for one node."};

}  // namespace gabion::serve::doc
