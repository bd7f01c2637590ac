#include "server/front/served_port.h"

#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>

#include "server/config/threads.h"

namespace gabion::serve {
namespace {

struct SilentHandler final : gateway::http::Handler {
  task<void> handle(gateway::http::Exchange&) override { co_return; }
};

}  // namespace

TEST_CASE("a port has metrics only if it is configured, and a number only while its start has succeeded") {
  const Config config;
  RealClock clock;
  SystemRng rng;
  MetricsRegistry registry;
  const IoThreads threads("io", 1);
  SilentHandler handler;
  const ServedPort::Needs needs{config, threads.executors(), clock, rng, registry};
  ServedPort s3(needs, HttpPort::s3, "127.0.0.1:0");
  const ServedPort web(needs, HttpPort::web, "");
  CHECK(registry.render().find(R"(port="s3")") != std::string::npos);
  CHECK(registry.render().find(R"(port="web")") == std::string::npos);
  REQUIRE(s3.start(handler, nullptr));
  ServedPort admin(needs, HttpPort::admin, fmt::format("127.0.0.1:{}", s3.number()));
  const Result<void> second = admin.start(handler, nullptr);
  block_on(threads.executor(), s3.stop(Duration::zero()));
  REQUIRE_FALSE(second);
  CHECK(second.error().cause().error_number == EADDRINUSE);
  CHECK(admin.number() == 0);
}

}  // namespace gabion::serve
