// Reads what cluster status needs to know about the stored data. The cost does not grow with the number of objects: it reads the
// census record, the usage rows of the buckets and a bounded number of repair intents and manifests. What cannot be read in time
// is marked as unknown in the view.
#pragma once

#include "maintenance/census.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

// All of it outlives the survey.
struct SurveySources {
  metadata::Metadata& metadata;
  gateway::data::HealthRecords& records;
  Clock& clock;
  gateway::data::KeyDestroyed destroyed;
};

// Fills in `view.stored` and the findings of the latest scrub. The rest of `view` has been made from `state`.
task<Result<void>> survey_stored(SurveySources sources, Context ctx, const metadata::ClusterState& state, ClusterView& view);

}  // namespace gabion::serve
