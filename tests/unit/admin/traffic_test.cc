// The traffic history, fed from a real registry of metrics.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <catch2/catch_approx.hpp>
#include <catch2/catch_test_macros.hpp>
#include <chrono>
#include <string>
#include <vector>

#include "server/admin/traffic/traffic_api.h"

namespace gabion::test {
namespace {

using Figures = serve::TrafficFigures;

constexpr WallMicros kWallSecond = 1'000'000;

struct TrafficRig {
  TrafficRig() {
    registry.add("gabion_s3_requests_total", "", R"(operation="GetObject",status="2xx")", served);
    registry.add("gabion_webdav_requests_total", "", R"(method="GET",status="4xx")", refused);
    registry.add("gabion_swift_requests_total", "", R"(operation="GetObject",status="5xx")", failed);
    registry.add("gabion_http_requests_total", "", R"(port="s3")", served);
    registry.add("gabion_http_received_bytes_total", "", R"(port="s3")", received);
    registry.add("gabion_http_received_bytes_total", "", R"(port="admin")", received);
    registry.add("gabion_s3_request_seconds", "", R"(operation="GetObject")", reads);
    registry.add("gabion_s3_request_seconds", "", R"(operation="PutObject")", writes);
    registry.add("gabion_disk_request_seconds", "", R"(operation="ListChanges")", polls);
  }

  Figures totals() const { return serve::traffic_totals(registry.render()); }
  void sample_at(int second) {
    history.record(TimePoint(std::chrono::seconds(second)), static_cast<WallMicros>(second) * kWallSecond, totals());
  }

  Counter served, refused, failed, received;
  Histogram reads, writes, polls;
  MetricsRegistry registry;
  serve::TrafficHistory history;
};

TEST_CASE("traffic: requests of all protocols count once, and only the bytes of the S3 port") {
  TrafficRig rig;
  rig.served.add(100);
  rig.refused.add(20);
  rig.failed.add(3);
  rig.received.add(5000);
  const Figures totals = rig.totals();
  CHECK(totals.values[Figures::requests] == 123);
  CHECK(totals.values[Figures::client_errors] == 20);
  CHECK(totals.values[Figures::server_errors] == 3);
  CHECK(totals.values[Figures::bytes_in] == 5000);
  CHECK(totals.values[Figures::bytes_out] == 0);
}

TEST_CASE("traffic: quantiles are over all operations, without long polls") {
  TrafficRig rig;
  rig.polls.observe(std::chrono::seconds(50));
  CHECK(!rig.totals().latency_quantile(0.5));
  for (int i = 0; i < 98; ++i) rig.reads.observe(std::chrono::milliseconds(3));
  for (int i = 0; i < 2; ++i) rig.writes.observe(std::chrono::milliseconds(400));
  CHECK(rig.totals().latency_quantile(0.5).value_or(0) == Catch::Approx(0.003).epsilon(0.05));
  CHECK(rig.totals().latency_quantile(0.99).value_or(0) == Catch::Approx(0.4).epsilon(0.05));
  for (int i = 0; i < 900; ++i) rig.writes.observe(std::chrono::hours(1));
  CHECK(rig.totals().latency_quantile(0.5) == Histogram::bound(Histogram::kBuckets - 1));
}

TEST_CASE("traffic: a steady load has a steady rate although the samples drift") {
  TrafficRig rig;
  rig.served.add(1'000'000);
  for (int second = 20; second < 100; second += 7) {
    rig.sample_at(second);
    rig.served.add(70);
  }
  const serve::TrafficRates rates = rig.history.rates({0, 10 * kWallSecond, 9});
  REQUIRE(rates.size() == 7);
  CHECK(rates.begin()->first == 2);
  for (const auto& [step, figures] : rates) CHECK(figures.values[Figures::requests] == Catch::Approx(10));
}

TEST_CASE("traffic: one day is kept") {
  serve::TrafficHistory history;
  for (WallMicros second = 0; second <= 3 * 86400; second += 5) {
    history.record(TimePoint(std::chrono::seconds(second)), second * kWallSecond, Figures());
  }
  const serve::TrafficRates hours = history.rates({0, 3600 * kWallSecond, 72});
  REQUIRE(hours.size() == 24);
  CHECK(hours.begin()->first == 48);
}

TEST_CASE("traffic: a malformed report of another node is not used") {
  const serve::TrafficSteps steps{0, 1, 4};
  const auto report = [](int step, std::size_t count, const char* value) {
    return fmt::format(R"({{"rates":{{"{}":[{}]}}}})", step, fmt::join(std::vector<std::string>(count, value), ","));
  };
  const auto rates = serve::read_traffic_rates(report(3, Figures::kCount + 1, "2.5"), steps).value_or(serve::TrafficRates());
  CHECK(rates.at(3).values[Figures::bytes_out] == 2.5);
  for (const std::string& text : {report(4, Figures::kCount, "1"), report(3, 2, "1"), report(3, Figures::kCount, "-1"),
                                  report(3, Figures::kCount, "null"), std::string("[]"), std::string("{")}) {
    CHECK(!serve::read_traffic_rates(text, steps));
  }
}

}  // namespace
}  // namespace gabion::test
