// The quotas that the disk API reports, from the limiter's newest reading. Thread-safe; the limiter must outlive the function.
#pragma once

#include "gateway/disk/routes.h"
#include "gateway/limits/limiter.h"

namespace gabion::serve {

gateway::disk::QuotaOf disk_quotas(const gateway::limits::Limiter& limiter);

}  // namespace gabion::serve
