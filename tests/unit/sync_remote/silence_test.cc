// The sync client and a server that takes connections but never answers.
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <catch2/catch_test_macros.hpp>
#include <future>

#include "client/sync/remote/change_feed.h"

namespace gabion::sync::remote {
namespace {

struct SilentServer {
  asio::io_context io;
  asio::ip::tcp::acceptor acceptor{io, {asio::ip::address_v4::loopback(), 0}};
  RealClock clock;
  Traffic traffic{clock};
  Upstream upstream{
      {"http://127.0.0.1:" + std::to_string(acceptor.local_endpoint().port()), "key", "secret", "", "", "none"}, traffic, clock};
};

TEST_CASE("a request ends when nothing moves") {
  SilentServer server;
  Request request("GET", "/", Access::none);
  request.stall_timeout = std::chrono::milliseconds(50);
  const auto response = Caller(server.upstream, 0).send(request);
  REQUIRE(!response);
  CHECK(response.error().message.ends_with("has stopped responding."));
  CHECK(server.upstream.reachability.last_failure() != TimePoint::min());
}

TEST_CASE("stopping ends a call of the feed that waits") {
  SilentServer server;
  SeededRng rng(1);
  ChangeFeed feed(server.upstream, "disk", rng, [] {});
  auto listing = std::async(std::launch::async, [&] { return feed.list({}); });
  const asio::ip::tcp::socket connection = server.acceptor.accept();
  feed.stop();
  REQUIRE(listing.wait_for(std::chrono::seconds(20)) == std::future_status::ready);
  CHECK(listing.get().error().message == interrupted().message);
}

}  // namespace
}  // namespace gabion::sync::remote
