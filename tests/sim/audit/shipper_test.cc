// Copies of the log for receivers that are slow, that fail, that are gone for long, and across restarts.
#include "gateway/audit/shipper.h"

#include <catch2/catch_test_macros.hpp>

#include "common/text.h"
#include "tests/sim/audit/rig.h"
#include "tests/support/fakes/pipe_stream.h"

namespace gabion::gateway::audit {
namespace {

using namespace std::chrono_literals;
using test::Rig;

class FakeReceiver final : public Receiver {
 public:
  explicit FakeReceiver(Clock& clock) : clock_(clock) {}
  task<Result<void>> send(std::string lines) override {
    ++calls;
    if (lines.size() > limit) co_return Error(Errc::too_large, "413");
    largest = std::max(largest, lines.size());
    co_await clock_.sleep(takes);
    if (loses_answers || !fails) {
      for (const std::string_view line : split(lines, '\n')) {
        if (!line.empty()) got.push_back(parse_record(line)->place.sequence);
      }
    }
    if (fails) co_return Error(Errc::unavailable, "no");
    co_return Result<void>();
  }

  bool fails = false, loses_answers = false;
  Duration takes = 1ms;
  int calls = 0;
  std::size_t largest = 0, limit = SIZE_MAX;
  std::vector<std::uint64_t> got;

 private:
  Clock& clock_;
};

struct Shipping : Rig {
  Shipping() : Rig(1) {
    shipping.name = "webhook";
    shipping.batch_bytes = 2000;
  }
  ~Shipping() { end(); }
  void begin() {
    open();
    shipper = std::make_unique<Shipper>(shipping, *log, std::vector<Disk*>{&disk()}, receiver, world.executor(), world.clock());
    shipper->start(world.executor());
  }
  void end() {
    if (shipper) world.run(shipper->stop());
    shipper.reset();
    close();
  }
  // Every number once, up to the newest record.
  bool has_all_once() {
    std::vector<std::uint64_t> wanted;
    for (const std::string& line : lines()) wanted.push_back(parse_record(line)->place.sequence);
    return receiver.got == wanted;
  }

  ShipperOptions shipping;
  FakeReceiver receiver{world.clock()};
  std::unique_ptr<Shipper> shipper;
};

TEST_CASE("a receiver gets every record in its order, also after a restart") {
  Shipping rig;
  for (int life = 0; life < 3; ++life) {
    rig.begin();
    for (int i = 0; i < 40; ++i) {
      rig.record(std::to_string(i));
      rig.world.run_for(50ms);
    }
    rig.world.run_for(20s);
    CHECK(rig.has_all_once());
    CHECK(rig.shipper->position().sequence == rig.log->status().last);
    CHECK(rig.log->bytes_behind(rig.shipper->position()) == 0);
    rig.end();
  }
  CHECK(rig.receiver.largest < 4000);
}

TEST_CASE("while a receiver is gone it is asked ever less often, and then gets everything") {
  Shipping rig;
  rig.receiver.fails = true;
  rig.begin();
  for (int i = 0; i < 100; ++i) rig.record(std::to_string(i));
  rig.world.run_for(1h);
  CHECK(rig.receiver.calls < 90);  // the longest pause is 45 to 60 s
  CHECK_FALSE(rig.shipper->works());
  rig.receiver.fails = false;
  rig.world.run_for(2min);
  CHECK(rig.shipper->works());
  CHECK(rig.has_all_once());
}

TEST_CASE("a receiver with a size limit gets every record once, in smaller batches") {
  Shipping rig;
  rig.receiver.limit = 900;
  rig.begin();
  for (int i = 0; i < 100; ++i) rig.record(std::to_string(i));
  rig.world.run_for(1min);
  CHECK(rig.has_all_once());
  CHECK(rig.shipper->works());
  rig.receiver.limit = 10;
  rig.record("too large alone");
  rig.world.run_for(1min);
  CHECK_FALSE(rig.shipper->works());
}

TEST_CASE("what a receiver did not confirm comes again") {
  Shipping rig;
  rig.receiver.fails = rig.receiver.loses_answers = true;
  rig.begin();
  rig.world.run_for(2s);
  rig.receiver.fails = false;
  rig.world.run_for(10s);
  REQUIRE_FALSE(rig.receiver.got.empty());
  CHECK(std::count(rig.receiver.got.begin(), rig.receiver.got.end(), rig.receiver.got.front()) > 1);
  CHECK(rig.receiver.got.back() == rig.log->status().last);
}

TEST_CASE("a receiver that hangs does not hold up the end") {
  Shipping rig;
  rig.receiver.takes = 30s;
  rig.begin();
  rig.world.run_for(3s);
  const auto before = rig.world.now_ns();
  rig.end();
  CHECK(rig.world.now_ns() - before <= 31'000'000'000);
}

// Gives the ends of pipes that a test holds the other ends of.
class PipeDialer final : public Dialer {
 public:
  explicit PipeDialer(sim::SimWorld& world) : world_(world) {}
  task<Result<std::unique_ptr<net::ByteStream>>> dial(TimePoint) override {
    auto [server, client] = sim::make_pipe(world_);
    server_ = std::move(server);
    spawn(world_.executor(), gate_, "server", serve());
    co_return std::unique_ptr<net::ByteStream>(std::move(client));
  }
  task<void> serve() {
    std::array<std::byte, 4096> buffer{};
    for (;;) {
      const auto got = co_await server_->read_some(buffer);
      if (!got) co_return;
      received += as_text(ByteView(buffer).first(*got));
    }
  }
  void finish() { world_.run(gate_.close()); }

  std::string received;

 private:
  sim::SimWorld& world_;
  std::unique_ptr<sim::PipeStream> server_;
  Gate gate_;
};

constexpr std::string_view kLine =
    R"({"node":"n1","seq":7,"prev":"0000000000000000000000000000000000000000000000000000000000000000",)"
    R"("time":"2026-12-18T21:15:44.123456Z","type":"s3","key":"a"})";

class FixedStatus final : public curl::Transport {
 public:
  task<Result<std::unique_ptr<curl::ResponseStream>>> open(curl::Request request) override {
    last = std::move(request);
    co_return curl::whole_response(response);
  }
  curl::Request last;
  curl::Response response;
};

TEST_CASE("a webhook gets the lines in a POST, and its status decides") {
  sim::SimWorld world(1);
  FixedStatus transport;
  Webhook webhook(transport, "https://siem.example:8443/gabion?team=1", "Bearer x");
  const auto send = [&](unsigned status) {
    transport.response.status = status;
    return world.run(webhook.send(std::string(kLine) + "\n"));
  };
  CHECK(send(500).error().code == Errc::unavailable);
  CHECK(send(413).error().code == Errc::too_large);
  CHECK(send(204).has_value());
  CHECK(transport.last.method + " " + transport.last.url == "POST https://siem.example:8443/gabion?team=1");
  CHECK(transport.last.headers.back().value == "Bearer x");
  CHECK(transport.last.body == std::string(kLine) + "\n");
}

TEST_CASE("a syslog server gets a message of RFC 5424 for each record, after its length") {
  sim::SimWorld world(1);
  PipeDialer dialer(world);
  SyslogStream syslog(dialer, world.clock(), "host1");
  CHECK(world.run(syslog.send(std::string(kLine) + "\n" + std::string(kLine) + "\n")).has_value());
  dialer.finish();
  const std::string message = "<110>1 2026-12-18T21:15:44.123456Z host1 gabion - s3 - " + std::string(kLine);
  const std::string framed = std::to_string(message.size()) + " " + message;
  CHECK(dialer.received == framed + framed);
}

}  // namespace
}  // namespace gabion::gateway::audit
