#include "server/admin/backup/replication_api.h"

#include <fmt/format.h>

#include "common/span_text.h"
#include "gateway/data/keys/key_records.pb.h"
#include "gateway/objects/names.h"
#include "gateway/objects/versions.h"
#include "maintenance/replication/comparison.h"
#include "maintenance/replication/overview.h"
#include "server/admin/backup/replication_documents.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {
namespace {

constexpr std::uint64_t kReplicationLagSecondsMax = 900;
constexpr WallMicros kReplicationHiccup = 3'000'000;  // a failure that passes so soon is no finding

std::string replicated_bucket(const replication::Progress& progress) {
  return std::string(gateway::objects::name_in_tenant(progress.bucket_name()));
}

doc::ReplicationState replication_state(const replication::Standing& standing, bool is_drained) {
  if (!standing.begun || standing.ordered) return doc::ReplicationState::starting;
  if (!standing.progress.problem().empty()) return doc::ReplicationState::waiting;
  if (standing.progress.scan_us() != 0) return doc::ReplicationState::scanning;
  return is_drained ? doc::ReplicationState::current : doc::ReplicationState::sending;
}

doc::Replication replication_document(const replication::Progress& progress, const OpaqueIds& ids, WallMicros now) {
  doc::Replication out;
  out.tenant = progress.tenant();
  out.bucket = replicated_bucket(progress);
  out.destination = replication::destination_of(progress);
  out.lag_seconds = replication::lag_seconds(progress, now);
  out.pending_objects = progress.pending_objects();
  out.pending_bytes = progress.pending_bytes();
  out.sent_objects = progress.sent_objects();
  out.sent_bytes = progress.sent_bytes();
  out.superseded = progress.superseded();
  out.failed_objects = replication::failed_count(progress);
  for (const replication::FailedVersion& failed : progress.failed()) {
    out.failures.push_back(
        {failed.key(), gateway::objects::version_text(ids, failed.version_id()), failed.reason(), {failed.time_us()}});
  }
  if (progress.history_gaps() != 0) {
    out.history_gaps.emplace().count = progress.history_gaps();
    for (const replication::FailedVersion& gap : progress.listed_gaps()) {
      out.history_gaps->items.push_back({gap.key(), gateway::objects::version_text(ids, gap.version_id())});
    }
  }
  out.problem = doc::text_if_set(progress.problem());
  if (out.problem) out.problem_since = doc::Time{progress.problem_since_us()};
  return out;
}

// `names`: a tenant and a bucket, or none.
Result<void> select_standings(const std::vector<std::string>& names, const std::string& destination,
                              std::vector<replication::Standing>& standings) {
  if (names.empty()) return {};
  std::erase_if(standings, [&](const replication::Standing& standing) {
    const replication::Progress& progress = standing.progress;
    return progress.tenant() != names[0] || replicated_bucket(progress) != names[1] ||
           (!destination.empty() && replication::destination_of(progress) != destination);
  });
  if (!standings.empty()) return {};
  return Error(Errc::not_found, fmt::format("the tenant {} has no bucket {} with an enabled replication rule{}{}", names[0],
                                            names[1], destination.empty() ? "" : " to ", destination));
}

ServiceJobView replication_job_view(const replication::Progress& progress, WallMicros now) {
  const std::string bucket = replicated_bucket(progress);
  const bool waits = !progress.problem().empty();
  const std::string detail = waits ? progress.problem() : span_text(replication::lag_seconds(progress, now)) + " behind";
  ServiceJobView job{"replication", fmt::format("{}/{}", progress.tenant(), bucket),
                     progress.scan_us() != 0 ? "scanning" : "running",
                     fmt::format("to {}: {}", replication::destination_of(progress), detail),
                     fmt::format("gabion admin replication status {} --tenant {}", bucket, progress.tenant())};
  if (waits) job.state = "waiting";
  job.failed = replication::failed_count(progress);
  return job;
}

void add_replication_problems(const replication::Progress& progress, WallMicros now, std::vector<Problem>& out) {
  const std::string what = fmt::format("replication of {} to {}", progress.bucket_name(), replication::destination_of(progress));
  const std::string bucket = fmt::format("{} --tenant {}", replicated_bucket(progress), progress.tenant());
  const std::uint64_t lag = replication::lag_seconds(progress, now);
  if (!progress.problem().empty() && now >= progress.problem_since_us() + kReplicationHiccup) {
    const std::string waited = span_text((now - progress.problem_since_us()) / 1'000'000);
    out.push_back({Health::warn, "REPLICATION_WAITING", fmt::format("{} has waited for {}: {}", what, waited, progress.problem()),
                   "gabion admin remote check " + progress.remote()});
  } else if (progress.scan_us() == 0 && lag > kReplicationLagSecondsMax) {
    out.push_back({Health::warn, "REPLICATION_LAG", fmt::format("{} is {} behind", what, span_text(lag)),
                   "gabion admin replication status " + bucket});
  }
  if (const replication::Audit& audit = progress.audit(); !audit.key().empty()) {
    out.push_back({Health::warn, "REPLICATION_DIVERGED",
                   fmt::format("{}: the target serves changes that a restore has {} here, such as that of '{}'", what,
                               audit.lost() ? "lost" : "undone", audit.key()),
                   fmt::format("gabion admin replication status {} --wait", bucket)});
  }
  if (const std::uint64_t failed = replication::failed_count(progress); failed != 0) {
    out.push_back({Health::warn, "REPLICATION_FAILED",
                   fmt::format("{} has failed for {} version{}", what, failed, failed == 1 ? "" : "s"),
                   "gabion admin replication failed " + bucket});
  }
}

}  // namespace

AdminRoutes ReplicationApi::routes() {
  const auto run = [this](Does does) { return [this, does](AdminCall call) { return answer(does, std::move(call)); }; };
  return {{operation_of(doc::kListReplication), run(Does::list)},
          {operation_of(doc::kGetReplication), run(Does::list)},
          {operation_of(doc::kRetryReplication), run(Does::retry)},
          {operation_of(doc::kResyncReplication), run(Does::resync)},
          {operation_of(doc::kCompareReplicas), run(Does::compare)}};
}

AdminResult ReplicationApi::answer(Does does, AdminCall call) {
  CO_TRY(const auto given, read_request<doc::ReplicationOrder>(call.body));
  const std::string destination = given.destination.value_or("");
  replication::Order order;
  order.set_resync(does == Does::resync);
  order.set_replicas(given.replicas == true);
  if (order.replicas() && !order.resync()) co_return Error(Errc::invalid, "only a resync sends replicas");
  CO_TRY(auto standings, co_await overview_.standings(call.ctx));
  CO_CHECK(select_standings(call.names, destination, standings));
  if (does == Does::compare) {
    if (destination.empty()) co_return Error(Errc::invalid, "give the destination, as REMOTE:BUCKET");
    CO_TRY(const auto asked, read_request<doc::ReplicaComparisonRequest>(call.body));
    const auto page =
        co_await replication::compare_page(call.ctx, metadata_, remotes_, ids_, standings.front(), asked.after.value_or(""));
    if (!page) co_return page.error().within(fmt::format("cannot compare with {}", destination)).as(Errc::conflict);
    co_return doc::write(doc::ReplicaComparison{page->listed, page->missing, page->lacks_own, doc::text_if_set(page->next),
                                                doc::text_if_set(page->refusal), page->undone, page->newer, page->undone_there});
  }
  doc::ReplicationList out;
  for (replication::Standing& standing : standings) {
    if (does != Does::list) {
      CO_CHECK(co_await overview_.order(call.ctx, standing.progress, order));
      standing.ordered = true;
    }
    CO_TRY(const bool is_drained, co_await overview_.is_drained(call.ctx, standing.progress));
    out.items.push_back(replication_document(standing.progress, ids_, clock_.wall()));
    out.items.back().state = replication_state(standing, is_drained);
  }
  co_return doc::write(out);
}

task<Result<void>> ReplicationApi::report(Context ctx, ClusterView& view) {
  CO_TRY(const auto destinations, co_await overview_.destinations(ctx));
  for (const replication::Progress& progress : destinations) {
    if (progress.ended()) continue;
    add_replication_problems(progress, clock_.wall(), view.reported);
    view.service_jobs.push_back(replication_job_view(progress, clock_.wall()));
  }
  co_return Result<void>();
}

// The destruction of a key names no bucket, so all replicas of its tenant are listed.
task<Result<void>> ReplicationApi::add_to_receipt(Context ctx, const gateway::data::Destruction& what,
                                                  boost::json::object& receipt) {
  CO_TRY(const auto destinations, co_await overview_.destinations(ctx));
  boost::json::array replicas;
  for (const replication::Progress& progress : destinations) {
    const bool is_its = what.bucket().empty() ? progress.tenant() == what.tenant() : progress.bucket() == what.bucket_number();
    if (!is_its) continue;
    boost::json::object& replica = replicas.emplace_back(boost::json::object()).get_object();
    replica["bucket"] = replicated_bucket(progress);
    replica["remote"] = progress.remote();
    replica["url"] = progress.url();
    replica["targetBucket"] = progress.target();
    replica["state"] = "retained";
  }
  if (!replicas.empty()) receipt["replicas"] = std::move(replicas);
  co_return Result<void>();
}

}  // namespace gabion::serve
