// The greeting: nodes of one cluster find each other, everybody else is told why not.

#include "common/rpc/hello.h"

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "common/async.h"
#include "common/reasons.h"
#include "common/rpc/frame.h"
#include "tests/support/fakes/pipe_stream.h"

namespace gabion::rpc {
namespace {

const ClusterId kOurs{{1, 2, 3}};
const ClusterId kTheirs{{9, 9, 9}};

struct Outcome {
  std::optional<Result<void>> client;
  std::optional<Result<Caller>> server;
};

Outcome meet(Identity client, NodeId wanted, Identity server, Identity certified) {
  sim::SimWorld world(1);
  auto [s, c] = sim::make_pipe(world);
  Outcome outcome;
  start_task(world.executor(), receive_greeting(*s, server, certified), [&](Result<Caller> r) {
    outcome.server.emplace(std::move(r));
  });
  start_task(world.executor(), greet(*c, client, wanted), [&](Result<void> r) {
    outcome.client.emplace(std::move(r));
  });
  world.run_for(std::chrono::seconds(1));
  GABION_CHECK(outcome.client && outcome.server, "a greeting hangs");
  return outcome;
}

}  // namespace

TEST_CASE("two nodes of a cluster learn who the other is") {
  const Outcome outcome = meet({kOurs, NodeId{1}}, NodeId{2}, {kOurs, NodeId{2}}, {kOurs, NodeId{1}});
  CHECK(*outcome.client);
  REQUIRE(outcome.server->has_value());
  CHECK((*outcome.server)->peer.node == NodeId{1});
}

TEST_CASE("a node of another cluster is refused, and told which clusters they are") {
  const Outcome outcome = meet({kTheirs, NodeId{1}}, NodeId{2}, {kOurs, NodeId{2}}, {kTheirs, NodeId{1}});
  REQUIRE(!*outcome.client);
  CHECK(outcome.client->error().code == Errc::denied);
  CHECK(outcome.client->error().message.find(kOurs.to_hex()) != std::string::npos);
  CHECK(outcome.client->error().message.find(kTheirs.to_hex()) != std::string::npos);
  CHECK(outcome.server->error().code == Errc::denied);
  // It may lie about the cluster, and not about its certificate.
  CHECK(!meet({kOurs, NodeId{1}}, NodeId{2}, {kOurs, NodeId{2}}, {kTheirs, NodeId{1}}).server->has_value());
}

TEST_CASE("a node that is not who its certificate says is refused") {
  const Outcome outcome = meet({kOurs, NodeId{3}}, NodeId{2}, {kOurs, NodeId{2}}, {kOurs, NodeId{1}});
  CHECK(outcome.client->error().code == Errc::denied);
  CHECK(outcome.client->error().message.find("n3") != std::string::npos);
  CHECK(!meet({kOurs, NodeId{3}}, NodeId{2}, {kOurs, NodeId{2}}, {}).server->has_value());
  CHECK(!meet({}, NodeId{2}, {kOurs, NodeId{2}}, {kOurs, NodeId{3}}).server->has_value());
}

TEST_CASE("a client that finds another node than it wanted does not stay") {
  const Outcome outcome = meet({kOurs, NodeId{1}}, NodeId{4}, {kOurs, NodeId{2}}, {kOurs, NodeId{1}});
  CHECK(outcome.client->error().code == Errc::denied);
  CHECK(*meet({kOurs, NodeId{1}}, NodeId{}, {kOurs, NodeId{2}}, {kOurs, NodeId{1}}).client);
}

TEST_CASE("a stranger is let in as one") {
  const Outcome outcome = meet({}, NodeId{}, {kOurs, NodeId{2}}, {});
  CHECK(*outcome.client);
  REQUIRE(outcome.server->has_value());
  CHECK((*outcome.server)->peer.node == NodeId{});
}

TEST_CASE("greetings survive the trip, may grow, and say which versions they mean") {
  Hello hello;
  hello.version = 7;
  hello.oldest = 5;
  hello.identity = {kOurs, NodeId{300}};
  const auto back = decode_hello(encode_hello(hello) + "more of a later version");
  REQUIRE(back.has_value());
  CHECK(back->version == 7);
  CHECK(back->oldest == 5);
  CHECK(back->identity.cluster == kOurs);
  CHECK(back->identity.node == NodeId{300});
  CHECK(back->priority == Priority::interactive);
  hello.priority = Priority::background;
  CHECK(decode_hello(encode_hello(hello))->priority == Priority::background);
  const std::string text = encode_hello(hello).substr(0, 24);  // as programs say it that know no priority
  CHECK(decode_hello(text)->priority == Priority::interactive);
  for (std::size_t length = 0; length < text.size(); ++length) CHECK(!decode_hello(text.substr(0, length)).has_value());
}

TEST_CASE("a node whose cluster has raised its level rejects older programs") {
  const std::atomic<std::uint16_t> raised{kProtocolVersion + 1};
  const Identity older{kOurs, NodeId{1}}, newer{kOurs, NodeId{2}, &raised};
  CHECK(meet(older, NodeId{2}, newer, older).client->error().message.find("upgrade the older program") != std::string::npos);
  CHECK(meet(newer, NodeId{1}, older, newer).client->error().is(kOtherRelease));
}

TEST_CASE("a peer without a common version is told, and an old one also which release it needs") {
  const std::uint16_t version = GENERATE(3, 7, 99);
  sim::SimWorld world(1);
  auto [s, c] = sim::make_pipe(world);
  std::optional<Result<Caller>> server;
  start_task(world.executor(), receive_greeting(*s, {kOurs, NodeId{2}}, {kOurs, NodeId{1}}),
             [&](Result<Caller> r) { server.emplace(std::move(r)); });
  Hello hello;
  hello.version = version;
  hello.oldest = version == 99 ? 98 : 3;
  hello.identity = {kOurs, NodeId{1}};
  FrameHead head;
  head.kind = FrameKind::hello;
  const std::string frame = encode_frame(head, encode_hello(hello), {});
  const ByteView piece = as_bytes(frame);
  REQUIRE(world.run(c->write_all({&piece, 1})));
  world.run_for(std::chrono::seconds(1));
  REQUIRE(server.has_value());
  CHECK(server->error().code == Errc::invalid);
  CHECK((server->error().message.find("n1 speaks versions 98 to 99") != std::string::npos) == (version == 99));
  CHECK(server->error().message.ends_with("to release 0.6.0 or later") == (version != 99));
}

}  // namespace gabion::rpc
