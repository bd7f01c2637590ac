#include "server/front/disk_quotas.h"

#include <optional>
#include <string_view>

namespace gabion::serve {

gateway::disk::QuotaOf disk_quotas(const gateway::limits::Limiter& limiter) {
  using gateway::disk::Quota;
  namespace limits = gateway::limits;
  return [&limiter](Quota::Of of, const gateway::iam::Identity& who, std::string_view bucket) -> std::optional<Quota> {
    const auto all = limiter.subjects();
    const limits::SubjectPtr subject = of == Quota::Of::tenant ? limits::find(all->tenants, who.tenant)
                                       : of == Quota::Of::user
                                           ? limits::find(all->users, who.id)
                                           : limits::find(all->buckets, limits::bucket_name(who.tenant, bucket));
    if (!subject || !subject->limits.has_bytes()) return std::nullopt;
    return Quota{subject->limits.bytes(), subject->counters->stored.told().value_or(limits::Amount()).bytes};
  };
}

}  // namespace gabion::serve
