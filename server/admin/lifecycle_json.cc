#include "server/admin/lifecycle_json.h"

#include <boost/json.hpp>

#include "common/text.h"
#include "gateway/upkeep/lifecycle.h"
#include "server/admin/admin_json.h"

namespace gabion::serve {
namespace {

std::string_view state_of(const gateway::upkeep::Walk& walk) {
  if (walk.finished_us() != 0) return "done";
  return walk.left() ? "waiting" : "running";
}

boost::json::object walk_json(const gateway::upkeep::Walk& walk) {
  boost::json::object out;
  out["bucket"] = walk.bucket_name();
  out["state"] = state_of(walk);
  out["node"] = to_string(NodeId{walk.node()});
  out["started"] = iso_date(walk.started_us());
  if (walk.finished_us() != 0) out["finished"] = iso_date(walk.finished_us());
  out["seen"] = walk.tally().seen();
  out["expired"] = walk.tally().expired();
  out["removedVersions"] = walk.tally().removed();
  out["abortedUploads"] = walk.tally().aborted();
  out["locked"] = walk.tally().locked();
  out["moved"] = walk.tally().moved();
  out["notMoved"] = walk.tally().unmoved();
  return out;
}

}  // namespace

task<Result<boost::json::object>> lifecycle_status(Context ctx, metadata::Metadata& metadata, Clock& clock) {
  CO_TRY(const auto walks, co_await gateway::upkeep::list_walks(ctx, metadata, clock));
  boost::json::object out = document("LifecycleStatus");
  auto& items = out["items"].emplace_array();
  for (const auto& walk : walks) items.push_back(walk_json(walk));
  co_return out;
}

}  // namespace gabion::serve
