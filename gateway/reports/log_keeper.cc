#include "gateway/reports/log_keeper.h"

#include <fmt/format.h>

#include "common/async.h"
#include "gateway/reports/progress.pb.h"

namespace gabion::gateway::reports {
namespace {

constexpr Duration kWritePatience = std::chrono::seconds(10);
constexpr Duration kLastWritePatience = std::chrono::seconds(2);  // when the node stops, and perhaps its cluster with it
constexpr std::size_t kWrittenAtOnce = 16;
constexpr std::size_t kPageBytes = 4 * MiB;
constexpr WallMicros kSecond = 1'000'000;

// Lines for one page, taken from the front.
std::string take_lines(std::string& lines) {
  const std::size_t end = lines.size() <= kPageBytes ? std::string::npos : lines.find('\n', kPageBytes);
  if (end == std::string::npos) return std::exchange(lines, std::string());
  std::string out = lines.substr(0, end + 1);
  lines.erase(0, end + 1);
  return out;
}

}  // namespace

std::string log_page_name(WallMicros period, metadata::BucketId bucket, std::string_view source, std::uint64_t number) {
  return fmt::format("{}{:016x}/{}/{:08}", log_pages_from(period), bucket, source, number);
}

std::string log_pages_from(WallMicros period) { return fmt::format("log/{:010}/", period / kSecond); }

LogKeeper::LogKeeper(objects::AccessLog& log, usage::Books& books, metadata::Metadata& metadata, Clock& clock, std::string source)
    : Periodic(clock, {"access-logs", "cannot save access logs, will retry", kInterval}),
      log_(log), books_(books), metadata_(metadata), clock_(clock), source_(std::move(source)) {}

void LogKeeper::start(const Executor& executor) {
  log_.when_much([this] { wake(); });
  Periodic::start(executor);
}

task<void> LogKeeper::stop() {
  co_await Periodic::stop();
  note_outcome(co_await write({.deadline = clock_.now() + kLastWritePatience, .priority = Priority::background}));
}

task<Result<void>> LogKeeper::step(Context ctx) {
  ctx.deadline = clock_.now() + kWritePatience;
  return write(ctx);
}

task<Result<void>> LogKeeper::write(Context ctx) {
  // While something waits, what comes stays where its size is bounded.
  if (waiting_.empty()) {
    for (objects::LoggedRequests& requests : log_.take()) {
      std::string lines = std::move(requests.lines);
      while (!lines.empty()) {
        requests.lines = take_lines(lines);
        waiting_.push_back({requests, ++pages_});
      }
    }
  }
  while (!waiting_.empty()) {
    const std::size_t first = waiting_.size() - std::min(waiting_.size(), kWrittenAtOnce);
    std::vector<task<Result<void>>> writes;
    for (std::size_t i = first; i < waiting_.size(); ++i) writes.push_back(write_page(ctx, waiting_[i]));
    for (const auto& written : co_await gather(std::move(writes))) CO_CHECK(written);
    waiting_.resize(first);
  }
  log_.release();
  co_return Result<void>();
}

task<Result<void>> LogKeeper::write_page(Context ctx, const Waiting& waiting) {
  const objects::LoggedRequests& requests = waiting.requests;
  const auto document = co_await metadata_.document(ctx, requests.bucket, metadata::DOCUMENT_LOGGING);
  if (!document && document.error().code == Errc::not_found) co_return Result<void>();  // there is to be no log any more
  if (!document) co_return document.error();
  LogPage page;
  if (!page.mutable_to()->ParseFromString(document->content())) co_return Result<void>();  // GetBucketLogging says so
  page.set_bucket(requests.name);
  page.set_owner(requests.owner);
  page.set_lines(requests.lines);
  std::string name = log_page_name(requests.period, requests.bucket, source_, waiting.number);
  const auto written = co_await books_.write(ctx, std::move(name), page.SerializeAsString(), 0);
  // conflict: an earlier attempt has done it.
  if (!written && written.error().code != Errc::conflict) co_return written.error();
  co_return Result<void>();
}

}  // namespace gabion::gateway::reports
