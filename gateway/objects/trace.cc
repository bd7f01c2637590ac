#include "gateway/objects/trace.h"

#include <fmt/format.h>

#include <utility>

#include "common/bytes.h"
#include "common/link_token_filter.h"
#include "common/text.h"
#include "gateway/objects/call.h"

namespace gabion::gateway::objects {
namespace {

// A batch must fit into one message between nodes, also when every byte is escaped twice.
constexpr std::size_t kTraceTextBytesMax = 384 * KiB;
constexpr std::size_t kTracedNameBytesMax = 2 * KiB;

bool is_traced(const TraceFilter& filter, const audit::Event& event, Duration took) {
  const auto fits = [](const std::string& wanted, std::string_view seen) {
    return wanted.empty() || equals_ignoring_case(wanted, seen);
  };
  const auto status = static_cast<std::uint64_t>(event.status);
  const std::string_view user = event.principal.substr(event.principal.find_last_of(":/") + 1);
  return status >= filter.status_min && status <= filter.status_max && took >= filter.slower_than &&
         fits(filter.api, event.type) && fits(filter.operation, event.operation) &&
         (fits(filter.tenant, event.tenant) || fits(filter.tenant, event.owner)) &&
         (fits(filter.bucket, event.bucket) || fits(filter.bucket, name_in_tenant(event.bucket))) &&
         event.key.starts_with(filter.prefix) && (fits(filter.user, user) || fits(filter.user, event.access_key)) &&
         fits(filter.source, address_of(event.source));
}

TracedRequest traced_request(const audit::Event& event, WallMicros began, Duration took) {
  TracedRequest out;
  out.began = began;
  out.took = took;
  out.api = event.type;
  out.operation = event.operation;
  out.tenant = event.tenant;
  out.principal = event.principal;
  LinkTokenFilter filter;
  if (event.status >= 400) filter.expect_token_at_start_of(event.bucket);
  out.bucket = filter(event.bucket).substr(0, kTracedNameBytesMax);
  out.key = filter(event.key).substr(0, kTracedNameBytesMax);
  out.source = event.source;
  out.request_id = event.request_id;
  out.error = event.error;
  out.status = event.status;
  out.bytes_in = event.bytes_in;
  out.bytes_out = event.bytes_out;
  return out;
}

}  // namespace

void Trace::forget_expired() {
  const TimePoint now = clock_.now();
  std::erase_if(subscriptions_, [&](const auto& entry) { return entry.second.until <= now; });
  has_listeners_ = !subscriptions_.empty();
}

void Trace::add(const audit::Event& event, WallMicros began, Duration took) {
  const std::lock_guard lock(mutex_);
  forget_expired();
  for (auto& [name, each] : subscriptions_) {
    if (!is_traced(each.filter, event, took)) continue;
    if (each.batch.requests.size() >= kRequestsMax || each.text_bytes >= kTraceTextBytesMax) {
      ++each.batch.dropped;
      continue;
    }
    const TracedRequest& added = each.batch.requests.emplace_back(traced_request(event, began, took));
    each.text_bytes += added.operation.size() + added.bucket.size() + added.key.size();
  }
}

Result<TraceBatch> Trace::take(const std::string& listener, TraceFilter filter) {
  const std::lock_guard lock(mutex_);
  forget_expired();
  if (!subscriptions_.contains(listener) && subscriptions_.size() >= kListenersMax) {
    return Error(Errc::conflict, fmt::format("{} traces are running already", kListenersMax));
  }
  Subscription& subscription = subscriptions_[listener];
  subscription.filter = std::move(filter);
  subscription.until = clock_.now() + kLease;
  subscription.text_bytes = 0;
  has_listeners_ = true;
  return std::exchange(subscription.batch, TraceBatch());
}

}  // namespace gabion::gateway::objects
