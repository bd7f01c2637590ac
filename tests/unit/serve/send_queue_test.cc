#include "server/notices/send_queue.h"

#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch_test_macros.hpp>

#include "server/notices/mailbox.h"
#include "tests/support/sim/sim.h"
#include "tests/unit/iam/iam_world.h"

namespace gabion::serve {
namespace {

using SentIds = std::vector<std::string>;

// A source that lists its messages every second, and a server that answers as it is told.
struct QueueRig {
  QueueRig() { configure(); }
  ~QueueRig() { world.run(queue.stop()); }

  void configure(const std::string& heartbeat = "") {
    AlarmSettings settings;
    settings.set_heartbeat_url(heartbeat);
    settings.mutable_mail()->set_url("smtp://mail.test");
    queue.configure(settings);
  }
  void add(const std::string& id, std::optional<Letter::Kind> kind = {}, const std::string& tenant = "acme") {
    const auto send = [this, id](AlarmSettings) { return answer(id); };
    waiting.push_back(
        {{id}, kind ? id + "@firm.test" : "it@firm.test", world.clock().wall() + waiting.size(), send, kind, tenant});
  }
  task<Result<void>> answer(std::string id) {
    ++attempts[id];
    most_connections = std::max(most_connections, ++connections);
    co_await world.clock().sleep(id.starts_with("slow") ? Duration(std::chrono::minutes(10)) : std::chrono::milliseconds(1));
    --connections;
    if (is_down) co_return Error(Errc::unavailable, "down");
    if (errors.contains(id)) co_return Error(errors.at(id), "no");
    delivered.push_back(id);
    co_return Result<void>();
  }
  void run(Duration duration, Duration step = std::chrono::seconds(1)) {
    for (Duration passed{}; passed < duration; passed += step) {
      const auto done = queue.update(SendQueue::Source::letters, waiting);
      std::erase_if(waiting, [&done](const auto& message) { return done.contains(message.keys.front()); });
      world.run(world.clock().sleep(step));
    }
  }
  std::string codes() const {
    std::string out;
    for (const Problem& problem : queue.failures()) out += problem.code.name();
    return out;
  }

  sim::SimWorld world{1};
  SendQueue queue{world.executor(), world.clock()};
  std::vector<SendQueue::Message> waiting;
  std::map<std::string, Errc> errors;
  std::map<std::string, int> attempts;
  SentIds delivered;
  bool is_down = false;
  int connections = 0, most_connections = 0;
};

}  // namespace

TEST_CASE("after an outage of the mail server, alarms and resets go first and in order") {
  QueueRig rig;
  rig.is_down = true;
  rig.add("invitation", Letter::INVITATION);
  rig.add("share", Letter::SHARE);
  rig.add("reset", Letter::RESET);
  rig.add("began");
  rig.add("ended");
  rig.run(std::chrono::hours(1));
  CHECK(rig.codes() == "MAIL_FAILINGMAIL_FAILING");
  rig.is_down = false;
  rig.run(std::chrono::minutes(10));
  CHECK(rig.delivered == SentIds{"began", "ended", "reset", "share", "invitation"});
  CHECK(rig.waiting.empty());
  CHECK(rig.codes().empty());
}

TEST_CASE("a slow invitation holds up no alarm, and two connections are the most") {
  QueueRig rig;
  rig.add("slow", Letter::INVITATION);
  rig.add("slow too", Letter::INVITATION);
  rig.run(std::chrono::seconds(2));
  rig.add("alarm");
  rig.add("reset", Letter::RESET);
  rig.run(std::chrono::seconds(2));
  CHECK(rig.delivered == SentIds{"alarm", "reset"});
  CHECK(rig.most_connections == 2);
}

TEST_CASE("a refused alarm is not repeated, and shows until another arrives or the settings are stored") {
  QueueRig rig;
  rig.errors = {{"first", Errc::denied}, {"third", Errc::denied}, {"fourth", Errc::denied}};
  rig.add("first");
  rig.run(std::chrono::hours(2));
  CHECK(rig.codes() == "MAIL_FAILING");
  rig.add("second");
  rig.run(std::chrono::seconds(3));
  CHECK(rig.attempts["first"] == 1);
  CHECK(rig.codes().empty());
  rig.add("third");
  rig.add("fourth");
  rig.run(std::chrono::seconds(3));
  rig.errors.erase("third");
  rig.configure();
  rig.run(std::chrono::seconds(3));
  CHECK(rig.delivered == SentIds{"second", "third"});
  CHECK(rig.waiting.empty());
}

TEST_CASE("a refusal of mail outlasts a change of other settings") {
  QueueRig rig;
  rig.errors = {{"alarm", Errc::denied}};
  rig.add("alarm");
  rig.run(std::chrono::seconds(3));
  rig.configure("https://monitor.test/ping");
  rig.run(std::chrono::seconds(3));
  CHECK(rig.codes() == "MAIL_FAILING");
}

TEST_CASE("a deferred alarm delays no other, and keeps its place if it can") {
  QueueRig rig;
  rig.errors = {{"began", Errc::exhausted}};
  rig.add("began");
  rig.run(std::chrono::hours(1));
  rig.errors = {{"stuck", Errc::exhausted}};
  rig.add("ended");
  rig.add("stuck");
  rig.add("last");
  rig.run(std::chrono::seconds(1));
  CHECK(rig.delivered == SentIds{"began", "ended", "last"});
  rig.run(std::chrono::minutes(31));
  CHECK(rig.attempts["stuck"] > 2);
  CHECK(rig.waiting.empty());
}

TEST_CASE("a deferred letter is tried for five days, and a refused one once") {
  QueueRig rig;
  rig.errors = {{"deferred", Errc::exhausted}, {"refused", Errc::denied}};
  rig.add("deferred", Letter::INVITATION);
  rig.add("refused", Letter::INVITATION);
  rig.run(std::chrono::minutes(1));
  CHECK(rig.codes() == "MAIL_FAILINGMAIL_REFUSED");
  rig.run(std::chrono::hours(119), std::chrono::minutes(10));
  CHECK(rig.codes() == "MAIL_FAILING");
  CHECK(rig.attempts["refused"] == 1);
  rig.run(std::chrono::hours(2), std::chrono::minutes(10));
  CHECK(rig.waiting.empty());
}

TEST_CASE("a tenant's invitations are paced, none is lost, and other tenants do not wait for them") {
  QueueRig rig;
  for (int i = 0; i < kInvitationBurst + 30; ++i) rig.add(fmt::format("many {}", i), Letter::INVITATION);
  rig.add("other", Letter::INVITATION, "globex");
  rig.run(std::chrono::seconds(5));
  REQUIRE(rig.delivered.size() == kInvitationBurst + 1);
  CHECK(rig.delivered[1] == "other");
  rig.run(kInvitationInterval * 10);
  CHECK(rig.delivered.size() == kInvitationBurst + 11);
  rig.run(kInvitationInterval * 21);
  CHECK(rig.waiting.empty());
}

TEST_CASE("a node admits only so many invitations of a tenant, which leave room for other letters") {
  test::IamWorld site;
  sim::SimWorld& world = site.world;
  Mailbox mailbox(site.here.directory, world.clock(), "");
  int admitted = 0;
  while (admitted < 10'000 && mailbox.admit_invitation("acme")) ++admitted;
  CHECK(admitted == 2000);
  CHECK(mailbox.admit_invitation("globex"));
  world.run(world.clock().sleep(kInvitationInterval));
  CHECK(mailbox.admit_invitation("acme"));

  for (int i = 0; i < 10'000; ++i) {
    Letter letter;
    letter.set_user(std::to_string(i));
    mailbox.add(letter);
  }
  Letter reset;
  reset.set_kind(Letter::RESET);
  mailbox.add(reset);
  CHECK(std::ranges::count(mailbox.take([](Letter::Kind) { return Duration::zero(); }), Letter::RESET, &Letter::kind) == 1);
}

}  // namespace gabion::serve
