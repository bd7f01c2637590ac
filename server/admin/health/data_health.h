// The health problems of the stored data, and the JSON that describes its redundancy and the findings of a scrub. Pure.
#pragma once

#include "server/admin/cluster/cluster_documents.h"
#include "server/admin/health/cluster_health.h"

namespace gabion::serve {

void data_problems(const ClusterView& view, std::vector<Problem>& out);

doc::Redundancy redundancy_json(const ClusterView& view);
doc::Findings findings_json(const ScrubView& findings);
// What made a scrub fail; empty: nothing.
std::string findings_text(const ScrubView& findings);

}  // namespace gabion::serve
