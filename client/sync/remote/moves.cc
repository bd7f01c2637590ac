// Moves from another disk, which the server carries out.
#include "client/sync/remote/responses.h"
#include "client/sync/remote/work.h"

namespace gabion::sync::remote {
namespace {

Outcome<> request_move(JobContext& context, Caller& caller, std::span<const Job> jobs) {
  json::array nodes;
  for (const Job& job : jobs) {
    nodes.push_back(json::object{{"node", id_text(job.source_node)}, {"name", job.name}, {"new_node", id_text(job.node)}});
  }
  Request request("POST", api_path(jobs.front().source_disk, "moves"), Access::write);
  request.body = Body(json::serialize(
      json::object{{"nodes", std::move(nodes)}, {"disk", context.disk}, {"parent", id_text(jobs.front().parent)}}));
  TRY(const json::object document, caller.attempt_for_json(request));
  if (document.contains("remainder")) return Failure(Errc::conflict, "The server has not moved all files.");
  return {};
}

}  // namespace

std::vector<Outcome<>> move_from_disk(JobContext& context, Caller& caller, std::span<const Job> jobs) {
  const Outcome<> moved = request_move(context, caller, jobs);
  if (moved) return std::vector<Outcome<>>(jobs.size());
  Failure failure = moved.error();
  // One file that cannot move must not keep the others from it.
  if (jobs.size() > 1 && (failure.code == Errc::conflict || failure.reason == "FileLocked")) {
    std::vector<Outcome<>> results = move_from_disk(context, caller, jobs.first(jobs.size() / 2));
    std::ranges::move(move_from_disk(context, caller, jobs.subspan(jobs.size() / 2)), std::back_inserter(results));
    return results;
  }
  failure.is_forbidden = !failure.is_transient && failure.code != Errc::cancelled && failure.reason != "MoveRunning" &&
                         failure.reason != "AccountReadOnly";
  return std::vector<Outcome<>>(jobs.size(), failure);
}

}  // namespace gabion::sync::remote
