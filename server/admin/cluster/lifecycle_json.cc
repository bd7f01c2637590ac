#include "server/admin/cluster/lifecycle_json.h"

#include <boost/json.hpp>

#include "gateway/upkeep/lifecycle.h"
#include "server/admin/cluster/admin_json.h"

namespace gabion::serve {
namespace {

doc::LifecycleState state_of(const gateway::upkeep::Walk& walk) {
  if (walk.finished_us() != 0) return doc::LifecycleState::done;
  return walk.left() ? doc::LifecycleState::waiting : doc::LifecycleState::running;
}

doc::LifecycleScan walk_json(const gateway::upkeep::Walk& walk) {
  doc::LifecycleScan out;
  out.bucket = walk.bucket_name();
  out.state = state_of(walk);
  if (walk.started_us() != 0) out.node = to_string(NodeId{walk.node()});
  out.started = doc::Time{walk.started_us()};
  if (walk.finished_us() != 0) out.finished = doc::Time{walk.finished_us()};
  out.seen = walk.tally().seen();
  out.expired = walk.tally().expired();
  out.removed_versions = walk.tally().removed();
  out.aborted_uploads = walk.tally().aborted();
  out.locked = walk.tally().locked();
  out.moved = walk.tally().moved();
  out.not_moved = walk.tally().unmoved();
  return out;
}

}  // namespace

task<Result<boost::json::object>> lifecycle_status(Context ctx, metadata::Metadata& metadata, Clock& clock) {
  CO_TRY(const auto walks, co_await gateway::upkeep::list_walks(ctx, metadata, clock));
  doc::LifecycleStatus out;
  for (const auto& walk : walks) out.items.push_back(walk_json(walk));
  co_return doc::write(out);
}

}  // namespace gabion::serve
