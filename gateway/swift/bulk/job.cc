#include "gateway/swift/bulk/job.h"

#include <fmt/format.h>

#include <boost/asio/post.hpp>

#include "common/use_task.h"
#include "gateway/swift/web/accept.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr int kRateLimitRetries = 6;

}  // namespace

task<bool> BulkJob::start() {
  const http::RequestHead& head = request_.head();
  const Site& site = request_.services.site;
  last_heartbeat_ = site.clock.now();
  auto caller = co_await request_.services.authenticator.authenticate(site.with_deadline(request_.exchange.context()), head);
  if (caller && !caller->identity) caller = Error(Errc::denied, "Bulk operations need a token.");
  if (!caller) {
    co_await responder_.refuse(status_of(caller.error().code), caller.error().message);
    co_return false;
  }
  responder_.set_caller(caller->identity, caller->access_key);
  type_ = best_media_type(head.get("accept"), kReportTypes);
  if (type_.empty()) {
    type_ = kReportTypes[0];
    report.status = 406;
    report.message = "The report is available as text/plain, application/json, application/xml or text/xml.";
  } else if (!head.content_length && !head.chunked) {
    report.status = 411;
    report.message = "The request needs a Content-Length or chunked encoding.";
  } else {
    co_return true;
  }
  co_await finish({});
  co_return false;
}

task<int> BulkJob::try_once(http::RequestHead head, Subrequest::Source source) {
  Subrequest subrequest(request_.exchange, std::move(head), nullptr, source);
  if (source) subrequest.set_batched();
  co_await request_.send(subrequest);
  co_return subrequest.reply().status;
}

task<int> BulkJob::send(http::RequestHead head, Subrequest::Source source) {
  for (int retry = 0;; ++retry) {
    Subrequest subrequest(request_.exchange, head, nullptr, source);
    co_await request_.send(subrequest);
    const int status = subrequest.reply().status;
    if (status != kRateLimited || subrequest.bytes_in() != 0 || retry == kRateLimitRetries) co_return status;
    co_await request_.services.site.clock.sleep(std::chrono::milliseconds(100 << retry));
  }
}

task<Result<void>> BulkJob::keep_alive() {
  http::Exchange& exchange = request_.exchange;
  if (!report.failures.empty()) CO_CHECK(co_await hold_.wait_to_grow(report.memory(), http::ResponseUse::page));
  co_await asio::post(co_await asio::this_coro::executor, use_task);
  co_await exchange.wait_for_round();
  const TimePoint now = request_.services.site.clock.now();
  if (now - last_heartbeat_ < kHeartbeat) co_return Result<void>();
  last_heartbeat_ = now;
  std::string_view beat = " ";
  if (!exchange.responded()) {
    responder_.set_headers(type_);
    CO_CHECK(co_await exchange.begin_chunked(200));
    if (type_.ends_with("/xml")) beat = kXmlDeclaration;
  }
  co_return co_await exchange.write(Bytes::unowned(as_bytes(beat)));
}

task<void> BulkJob::finish(Result<void> outcome) {
  http::Exchange& exchange = request_.exchange;
  if (!outcome) {
    report.status = status_of(outcome.error().code);
    report.message = outcome.error().message;
  }
  responder_.detail =
      fmt::format("status={} done={} failed={}", report.status, report.counts.front().second, report.failures.size());
  responder_.record(200);  // first, so that a kill cannot lose it
  std::string body = report.render(type_);
  if (!exchange.responded()) {
    if (type_.ends_with("/xml")) body.insert(0, kXmlDeclaration);
    co_return co_await responder_.respond(200, type_, std::move(body));
  }
  body.insert(0, "\r\n\r\n");
  if (co_await exchange.write(Bytes::unowned(as_bytes(body)))) co_await exchange.end_chunked();
}

}  // namespace gabion::gateway::swift::front
