#include "server/admin/health/event_health.h"

#include <fmt/format.h>

#include "gateway/upkeep/notifications.pb.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {
namespace {

constexpr const char* kAccessLogStatus = "access_logs/status";

task<Result<bool>> forget_loss(Context ctx, metadata::RecordFollower& records, std::string name) {
  CO_TRY(auto stored, co_await records.read<gateway::upkeep::DeliveryStatus>(ctx, std::move(name)));
  if (stored.empty() || stored.front().value.lost_bucket().empty()) co_return false;
  auto& [key, revision, status] = stored.front();
  status.clear_lost_bucket();
  CO_CHECK(co_await records.replace(ctx, key, revision, status.SerializeAsString()));
  co_return true;
}

}  // namespace

task<Result<EventHealth::Unconfigured>> EventHealth::find_unconfigured(Context ctx) {
  Unconfigured found;
  {
    const std::lock_guard lock(mutex_);
    found = unconfigured_;
  }
  CO_TRY(const auto changes, co_await metadata_.directory_changes(ctx, found.directory));
  if (changes.known && changes.changed.empty() && changes.removed.empty()) co_return found;
  found = {changes.position, {}};
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  for (const metadata::Bucket& bucket : buckets) {
    if (std::ranges::count(bucket.documents(), metadata::DOCUMENT_NOTIFICATION, &metadata::Document::kind) == 0) continue;
    const auto document = co_await metadata_.document(ctx, bucket.id(), metadata::DOCUMENT_NOTIFICATION);
    if (!document && document.error().code != Errc::not_found) co_return document.error();
    gateway::upkeep::Notifications all;
    if (!document || !all.ParseFromString(document->content())) continue;
    for (const gateway::upkeep::Notification& one : all.notifications()) {
      if (std::ranges::count(targets_, one.target()) == 0) found.buckets.emplace(one.target(), bucket.name());
    }
  }
  const std::lock_guard lock(mutex_);
  unconfigured_ = found;
  co_return found;
}

task<Result<void>> EventHealth::report(Context ctx, ClusterView& view) {
  CO_TRY(const Unconfigured unconfigured, co_await find_unconfigured(ctx));
  for (const auto& [target, bucket] : unconfigured.buckets) {
    view.reported.push_back({Health::warn, "EVENTS_FAILING",
                             fmt::format("the bucket {} subscribes to {}, which this node's settings lack", bucket, target),
                             "configure that target on every node, or remove the subscription; events wait for up to a week"});
  }
  CO_TRY(const auto logs, co_await records_.read<gateway::upkeep::DeliveryStatus>(ctx, kAccessLogStatus));
  if (!logs.empty() && !logs.front().value.lost_bucket().empty()) {
    view.reported.push_back(
        {Health::warn, "EVENTS_LOST",
         "access logs were dropped after a day without delivery, most recently of the bucket " + logs.front().value.lost_bucket(),
         "let the target bucket accept them, or turn the logging off; then: gabion admin health acknowledge EVENTS_LOST"});
  }
  for (const std::string& target : targets_) {
    CO_TRY(const auto records,
           co_await records_.read<gateway::upkeep::DeliveryStatus>(ctx, fmt::format("events/{}/status", target)));
    if (records.empty()) continue;
    const auto& status = records.front().value;
    const std::string node = to_string(NodeId{status.node()});
    if (!status.failure().empty()) {
      view.reported.push_back({Health::warn, "EVENTS_FAILING",
                               fmt::format("{} cannot deliver events to {}: {}", node, target, status.failure()),
                               "remove the cause; events wait for up to a week, and delivery resumes by itself"});
    }
    if (!status.lost_bucket().empty()) {
      view.reported.push_back(
          {Health::warn, "EVENTS_LOST",
           fmt::format("events for {} expired before they were delivered, most recently of the bucket {}", target,
                       status.lost_bucket()),
           fmt::format(
               "have the consumer list the buckets that the log of {} names; then: gabion admin health acknowledge EVENTS_LOST",
               node)});
    }
  }
  co_return Result<void>();
}

task<Result<bool>> EventHealth::acknowledge(Context ctx, std::string code) {
  if (code != "EVENTS_LOST") co_return false;
  CO_TRY(bool any, co_await forget_loss(ctx, records_, kAccessLogStatus));
  for (const std::string& target : targets_) {
    CO_TRY(const bool had_one, co_await forget_loss(ctx, records_, fmt::format("events/{}/status", target)));
    any = any || had_one;
  }
  co_return any;
}

}  // namespace gabion::serve
