// Bulk deletion and archive extraction. Each item is a subrequest with the caller's token. Once the caller is authenticated, the
// status is 200 and the outcome is in the report (report.h).
// Source: https://docs.openstack.org/swift/latest/middleware.html#bulk
#pragma once

#include <cstddef>

#include "gateway/swift/web/request.h"

namespace gabion::gateway::swift::front {

inline constexpr std::size_t kDeletesMax = 10'000;
inline constexpr std::size_t kFailuresMax = 1000;  // the operation stops at this many
inline constexpr std::size_t kExtractedContainersMax = 10'000;

task<void> serve_bulk_delete(const Request& request);
task<void> serve_extraction(const Request& request);

}  // namespace gabion::gateway::swift::front
