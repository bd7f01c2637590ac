#include <algorithm>

#include "common/async.h"
#include "common/text.h"
#include "gateway/http/parsed_body.h"
#include "gateway/swift/bulk/bulk.h"
#include "gateway/swift/bulk/delete_list.h"
#include "gateway/swift/bulk/job.h"

namespace gabion::gateway::swift::front {
namespace {

// Concurrent deletions share the syncs of the metadata log.
constexpr std::size_t kConcurrentDeletes = 64;

task<Result<void>> delete_batch(const Request& request, BulkJob& job, std::vector<Deletion> batch) {
  const auto head_of = [&](const Deletion& item) {
    return derive_head(request.head(), "DELETE", request.path.encode(item.container, item.object));
  };
  std::vector<task<int>> tasks;
  tasks.reserve(batch.size());
  for (const Deletion& item : batch) tasks.push_back(job.try_once(head_of(item)));
  std::vector<int> statuses = co_await gather(std::move(tasks));
  for (std::size_t i = 0; i < batch.size(); ++i) {
    if (statuses[i] == BulkJob::kRateLimited) {  // one by one, as concurrent retries would starve each other
      CO_CHECK(co_await job.keep_alive());
      statuses[i] = co_await job.send(head_of(batch[i]));
    }
    if (statuses[i] / 100 == 2 || statuses[i] == 404) {
      ++job.report.counts[statuses[i] == 404 ? 1 : 0].second;
    } else {
      job.report.add_failure(batch[i].name, statuses[i]);
    }
  }
  if (job.report.failures.size() >= kFailuresMax) co_return Error(Errc::invalid, "Max delete failures exceeded");
  co_return co_await job.keep_alive();
}

// Objects go first, so that a container can be deleted together with its content.
task<Result<void>> delete_listed(const Request& request, BulkJob& job) {
  CO_TRY(const std::string body, co_await http::read_parsed_body(request.exchange, kDeletesMax * kDeleteLineMax));
  CO_TRY(const auto lines, split_delete_list(body));
  if (lines.empty()) co_return Error(Errc::invalid, "Invalid bulk delete.");
  for (const bool containers : {false, true}) {
    std::vector<Deletion> batch;
    for (const std::string_view line : lines) {
      Deletion item = parse_deletion(line);
      if (item.object.empty() != containers) continue;
      if (item.container.empty()) {  // it would name the account
        job.report.add_failure(item.name, 400);
        CO_CHECK(co_await job.keep_alive());
        continue;
      }
      const auto same = [&](const Deletion& other) { return other.container == item.container && other.object == item.object; };
      if (batch.size() == kConcurrentDeletes || std::ranges::any_of(batch, same)) {
        CO_CHECK(co_await delete_batch(request, job, std::exchange(batch, {})));
      }
      batch.push_back(std::move(item));
    }
    CO_CHECK(co_await delete_batch(request, job, std::move(batch)));
  }
  co_return Result<void>();
}

}  // namespace

task<void> serve_bulk_delete(const Request& request) {
  BulkJob job(request, "BulkDelete");
  job.report.root = "delete";
  job.report.counts = {{"Number Deleted", 0}, {"Number Not Found", 0}};
  if (!co_await job.start()) co_return;
  if (const std::string type = to_lower(request.head().get("content-type")); !type.empty() && !type.starts_with("text/plain")) {
    job.report.status = 406;
    job.report.message = "The list of names must have the Content-Type text/plain.";
    co_return co_await job.finish({});
  }
  co_await job.finish(co_await delete_listed(request, job));
}

}  // namespace gabion::gateway::swift::front
