// Reads what cluster status needs to know about the stored data. The cost does not grow with the number of objects: it reads the
// census record, the usage rows of the buckets and a bounded number of repair intents and manifests. What cannot be read in time
// is marked as unknown in the view.
#pragma once

#include "maintenance/rebalance/census.h"
#include "maintenance/repair/missing_shards.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

using FindHolders = std::function<task<Result<gateway::data::BlockHolders>>(Context, PendingRepair)>;

// All of it outlives the survey.
struct SurveySources {
  metadata::Metadata& metadata;
  metadata::RecordFollower& records;
  Clock& clock;
  gateway::data::KeyDestroyed destroyed;
  FindHolders find_holders;  // empty: the drives cannot be asked
};

// A census that covers everything stored; nullopt: there is none yet. `all_led`: every metadata group has a leader.
task<std::optional<gateway::data::CensusRecord>> survey_census(SurveySources sources, Context ctx,
                                                               const metadata::ClusterState& state, bool all_led);

// Fills in `view.stored` and the findings of the latest scrub. Its rings and the rest of `view` have been made from `state`.
task<Result<void>> survey_stored(SurveySources sources, Context ctx, const metadata::ClusterState& state, ClusterView& view);

}  // namespace gabion::serve
