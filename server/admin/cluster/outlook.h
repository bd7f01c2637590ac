// What a layout survives and holds once its jobs have ended, for a plan. Its column of the present repeats health. Pure.
#pragma once

#include "server/admin/cluster/layout_change.h"

namespace gabion::serve {

struct Outlook {
  metadata::ClusterState state;  // with the drains and the ring that wait for a narrower code
  ring::Ring ring;
  ring::Tolerance data;  // of new STANDARD objects and of all that is stored
  ring::Tolerance metadata;
  std::uint64_t reencoded = 0;  // bytes that the census will have re-encoded
};
Result<Outlook> outlook_of(const metadata::ClusterState& state, const PlanFacts& facts);

// The raw bytes that blocks of this code can fill on the drives that take data.
std::uint64_t fillable(const Outlook& outlook, erasure::Profile code, const PlanFacts& facts);

// About codes that survive less than before or than the rule, and about space that the class cannot use.
void warn_of_outlook(const Outlook& before, const Outlook& after, const std::string& storage_class, const PlanFacts& facts,
                     std::vector<std::string>& warnings);
void describe_outlooks(const Outlook& before, const Outlook& after, const PlanFacts& facts, Plan& plan);

}  // namespace gabion::serve
