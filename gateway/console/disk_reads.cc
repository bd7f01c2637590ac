#include "gateway/console/disk_reads.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "common/async.h"
#include "gateway/http/relayed_exchange.h"
#include "gateway/http/response_memory.h"

namespace gabion::gateway::console {
namespace {

constexpr std::size_t kReadsMax = 200, kReadsAtOnce = 8, kReadResultBytesMax = 4 * MiB;
// Each answers with one JSON object, by Exchange::respond().
constexpr std::string_view kListingRoutes[] = {"activity", "favorites", "links", "members", "node", "search", "trash"};

bool is_listing(const json::value& target) {
  if (!target.is_string()) return false;
  const std::string_view text = target.get_string(), path = text.substr(0, text.find('?'));
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; }) &&
         std::ranges::count(kListingRoutes, path.substr(path.find('/') + 1)) != 0;
}

// A GET from the same client, whose response is kept instead of sent.
class CapturedRead final : public http::RelayedExchange {
 public:
  explicit CapturedRead(http::Exchange& inner) : RelayedExchange(inner), head_(inner.head()) { head_.method = "GET"; }

  const http::RequestHead& head() const override { return head_; }
  void set_header(std::string_view /*name*/, std::string_view /*value*/) override {}
  task<Result<void>> respond(int status, std::string body) override {
    status_ = status;
    body_ = std::move(body);
    co_return Result<void>();
  }
  bool responded() const override { return status_ != 0; }
  int status() const override { return status_; }
  task<void> wait_for_round() override { co_return; }  // the connection has waited once for all reads
  std::uint64_t bytes_in() const override { return 0; }
  std::uint64_t bytes_out() const override { return body_.size(); }

  std::string result() const { return fmt::format(R"({{"status":{},"body":{}}})", status_, body_.empty() ? "{}" : body_); }

 private:
  http::RequestHead head_;
  int status_ = 0;
  std::string body_;
};

}  // namespace

task<Outcome<>> relay_disk_reads(http::Exchange& exchange, Relay to, const json::object& body) {
  const json::array* const targets = body.contains("targets") ? body.at("targets").if_array() : nullptr;
  if (targets == nullptr || targets->size() > kReadsMax || !std::ranges::all_of(*targets, is_listing)) {
    co_return Failure(s3::kInvalidArgument, fmt::format("'targets' must be a list of at most {} listings of disks.", kReadsMax));
  }
  co_await exchange.wait_for_round();
  std::vector<std::string> results;
  std::size_t bytes = 0;
  http::ResponseHold hold(exchange.response_account());
  const auto work = [&]() -> task<Outcome<>> {
    while (results.size() < targets->size() && bytes < kReadResultBytesMax && hold.resize(bytes)) {
      const std::size_t index = results.size();
      results.emplace_back();
      Relay one = to;
      one.target += std::string_view((*targets)[index].get_string());
      CapturedRead read(exchange);
      CO_CHECK(co_await relay(read, std::move(one), std::string()));
      results[index] = read.result();
      bytes += read.bytes_out();
    }
    co_return Outcome<>();
  };
  std::vector<task<Outcome<>>> workers;
  workers.reserve(kReadsAtOnce);
  for (std::size_t i = 0; i < kReadsAtOnce; ++i) workers.push_back(work());
  const auto outcomes = co_await gather(std::move(workers));
  for (const Outcome<>& outcome : outcomes) {
    if (!outcome) co_return outcome.error();
  }
  std::string text = fmt::format(R"({{"results":[{}]}})", fmt::join(results, ","));
  results.clear();
  if (!hold.resize(text.size())) co_return Failure(s3::kSlowDown);
  exchange.set_header("Content-Type", "application/json");
  co_await exchange.respond(200, std::move(text));
  co_return Outcome<>();
}

}  // namespace gabion::gateway::console
