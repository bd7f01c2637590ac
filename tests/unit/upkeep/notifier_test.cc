// Telling events: what a target hears, in which order, and that nothing is lost when it or a node is away.
#include <catch2/catch_test_macros.hpp>

#include <boost/json.hpp>

#include "common/log.h"
#include "gateway/upkeep/notifier.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

using namespace gateway::upkeep;  // NOLINT: the subject of every line here
using std::chrono::seconds;

class NotifierWorld {
 public:
  NotifierWorld() {
    log::set_level(log::Level::off);
    raise_to_newest_level(metadata);
    create("photos");
  }
  // The other functions are about this bucket from then on.
  void create(const std::string& name) {
    metadata::Command command;
    command.mutable_create_bucket()->set_name("acme:" + name);
    command.mutable_create_bucket()->set_owner("acme");
    bucket = metadata.apply(std::move(command)).bucket().id();
  }
  ~NotifierWorld() {
    for (auto& [node, notifier] : notifiers_) world.run(notifier->stop());
  }

  void start(std::uint32_t node) {
    Notifier::NotifierOptions options;
    options.node = node;
    options.target = "hook";
    options.region = "here";
    options.records_max = records_max;
    options.meter = &meter;
    if (broker) options.publish = [this](auto batch) { return confirm(std::move(batch)); };
    else options.send = [this](std::string message) { return take(std::move(message)); };
    notifiers_[node] = std::make_unique<Notifier>(metadata, world.clock(), std::move(options));
    notifiers_[node]->start(world.executor());
  }
  void stop(std::uint32_t node) {
    world.run(notifiers_.at(node)->stop());
    notifiers_.erase(node);
  }
  std::string metrics(std::uint32_t node) const {
    MetricsRegistry registry;
    notifiers_.at(node)->add_to(registry);
    return registry.render();
  }
  void notify(std::vector<std::string> events, const std::string& prefix = "", const std::string& target = "hook") {
    Notifications all;
    Notification& notification = *all.add_notifications();
    notification.set_id("n");
    notification.set_target(target);
    notification.set_prefix(prefix);
    notification.set_since_us(world.clock().wall());
    if (tests) notification.mutable_test()->set_request_id("R");
    for (std::string& event : events) notification.add_events(std::move(event));
    metadata::Command command;
    command.mutable_set_document()->set_bucket(bucket);
    command.mutable_set_document()->set_kind(metadata::DOCUMENT_NOTIFICATION);
    command.mutable_set_document()->set_content(all.SerializeAsString());
    metadata.apply(std::move(command));
  }
  void put(const std::string& key) {
    metadata::Command command;
    command.mutable_put_object()->set_bucket(bucket);
    command.mutable_put_object()->set_key(key);
    command.mutable_put_object()->mutable_version()->set_etag(std::string(16, 'e'));
    metadata.apply(std::move(command));
  }
  void remove(const std::string& key) {
    metadata::Command command;
    command.mutable_delete_object()->set_bucket(bucket);
    command.mutable_delete_object()->set_key(key);
    metadata.apply(std::move(command));
  }
  void delete_photos() {
    metadata::Command command;
    command.mutable_delete_bucket()->set_name("acme:photos");
    metadata.apply(std::move(command));
  }
  void trim() {
    metadata::Command command;
    command.mutable_trim_journal()->set_before_us(world.clock().wall());
    command.mutable_trim_journal()->set_limit(1000);
    metadata.apply(std::move(command));
  }
  std::size_t records() {
    Claims claims(metadata, world.clock(), "events/hook/");
    REQUIRE(world.run(claims.catch_up(Context())).has_value());
    return claims.all().size();
  }

  sim::SimWorld world{3};
  MemoryMetadata metadata{world.clock()};
  gateway::usage::Meter meter;
  std::size_t confirmed_bytes = 0;  // by a broker
  metadata::BucketId bucket = 0;
  bool tests = false;  // notifications begin with one, which is heard as "? " and refused
  bool away = false;
  bool broker = false;
  std::function<bool(const std::string&)> rejects = [](const std::string&) { return false; };  // a broker, by "+KEY" or "-KEY"
  std::size_t records_max = 200, bytes_max = SIZE_MAX;
  Errc poison = Errc::invalid;  // the answer to a message with that word
  int refused = 0, messages = 0;
  std::string heard;  // "+a -a ": a was put and removed
  boost::json::value last;

 private:
  task<Result<void>> confirm(std::vector<gateway::brokers::Message> batch) {
    Result<void> outcome;
    ++messages;
    for (const auto& message : batch) {
      const std::string event = (message.event.ends_with("Put") ? "+" : "-") + message.key.substr(message.bucket.size() + 1);
      if (rejects(event)) outcome = Error(Errc::unavailable, "rejected");
      else heard += event + " ";
    }
    for (const auto& message : batch) confirmed_bytes += outcome ? message.body.size() : 0;
    co_return outcome;
  }
  task<Result<void>> take(std::string message) {
    if (away) {
      ++refused;
      co_return Error(Errc::unavailable, "away");
    }
    if (message.size() > bytes_max || message.find("poison") != std::string::npos) {
      ++refused;
      co_return Error(message.size() > bytes_max ? Errc::too_large : poison, "refused");
    }
    ++messages;
    const auto parsed = boost::json::parse(message);
    if (parsed.as_object().contains("Event")) {
      heard += "? ";
      co_return Error(Errc::unavailable, "there are no records");
    }
    for (const auto& record : parsed.at("Records").as_array()) {
      heard += record.at("eventName") == "ObjectCreated:Put" ? "+" : "-";
      heard += std::string(record.at("s3").at("object").at("key").as_string()) + " ";
      last = record;
    }
    co_return Result<void>();
  }
  std::map<std::uint32_t, std::unique_ptr<Notifier>> notifiers_;
};

}  // namespace

TEST_CASE("a target hears what it is to be told, from then on, in AWS's words") {
  NotifierWorld world;
  world.put("before");
  world.world.run_for(seconds(1));
  world.notify({"s3:ObjectCreated:*", "s3:ObjectRemoved:Delete"}, "in/");
  world.start(1);
  world.put("in/a b");
  world.put("out");
  world.remove("in/a b");
  world.world.run_for(seconds(10));
  CHECK(world.heard == "+in/a+b -in/a+b ");
  const std::string sequencer(world.last.at("s3").at("object").at("sequencer").as_string());
  const WallMicros before = world.world.clock().wall();
  world.put("in/\xc3\xa9");
  world.world.run_for(seconds(10));
  const auto& record = world.last;
  CHECK(record.at("eventVersion") == "2.1");
  CHECK(record.at("eventSource") == "aws:s3");
  CHECK(record.at("awsRegion") == "here");
  CHECK(record.at("s3").at("configurationId") == "n");
  CHECK(record.at("s3").at("bucket").at("name") == "photos");
  CHECK(record.at("s3").at("object").at("key") == "in/%C3%A9");
  CHECK(record.at("s3").at("object").at("eTag") == "65656565656565656565656565656565");
  const std::string next(record.at("s3").at("object").at("sequencer").as_string());
  CHECK(next.size() == 16);
  CHECK(next > sequencer);
  CHECK(std::stoull(next, nullptr, 16) == before);  // the time, and not how much was written
}

TEST_CASE("what happens while the target is away is told when it is back, in order") {
  NotifierWorld world;
  world.notify({"s3:ObjectCreated:*", "s3:ObjectRemoved:*"});
  world.start(1);
  world.away = true;
  std::string all;
  for (int i = 0; i < 300; ++i) {
    world.put("a" + std::to_string(i));
    all += "+a" + std::to_string(i) + " ";
  }
  world.remove("a7");
  all += "-a7 ";
  world.world.run_for(seconds(120));
  CHECK(world.heard.empty());
  CHECK(world.refused > 3);
  CHECK(world.refused < 15);  // it is asked less and less often
  world.away = false;
  world.world.run_for(seconds(70));
  CHECK(world.heard == all);
}

TEST_CASE("one node tells, and another goes on when it stops") {
  NotifierWorld world;
  world.notify({"s3:ObjectCreated:*"});
  world.start(1);
  world.start(2);
  world.put("a");
  world.world.run_for(seconds(10));
  world.stop(1);
  world.put("b");
  world.world.run_for(seconds(10));
  world.stop(2);
  world.put("c");
  world.start(3);
  world.world.run_for(seconds(10));
  CHECK(world.heard == "+a +b +c ");
}

TEST_CASE("a notification begins with one test, which holds nothing up when it is refused") {
  NotifierWorld world;
  world.tests = true;
  world.notify({"s3:ObjectCreated:*"});
  world.put("a");
  world.start(1);
  world.world.run_for(seconds(10));
  world.stop(1);
  world.start(2);
  world.put("b");
  world.world.run_for(seconds(10));
  world.notify({"s3:ObjectRemoved:*"});
  world.world.run_for(seconds(10));
  CHECK(world.heard == "? +a +b ? ");
}

TEST_CASE("what lifecycle rules do is not what clients do") {
  const auto name = [](metadata::JournalKind kind, metadata::Cause cause, const std::string& etag) {
    Notification all;
    for (const char* event : {"s3:ObjectCreated:*", "s3:ObjectRemoved:*", "s3:LifecycleExpiration:*", "s3:LifecycleTransition"}) {
      all.add_events(event);
    }
    metadata::JournalEntry entry;
    entry.set_kind(kind);
    entry.set_etag(etag);
    entry.mutable_origin()->set_cause(cause);
    const std::string message = event_message({"here", "photos", "acme"}, {all}, {entry});
    if (message.empty()) return std::string();
    return std::string(boost::json::parse(message).at("Records").at(0).at("eventName").as_string());
  };
  using enum metadata::JournalKind;
  CHECK(name(JOURNAL_PUT, metadata::CAUSE_EXPIRATION, "") == "LifecycleExpiration:DeleteMarkerCreated");
  CHECK(name(JOURNAL_DELETE, metadata::CAUSE_EXPIRATION, "e") == "LifecycleExpiration:Delete");
  CHECK(name(JOURNAL_DELETE, metadata::CAUSE_PLAIN, "e") == "ObjectRemoved:Delete");
  CHECK(name(JOURNAL_CHANGE, metadata::CAUSE_TRANSITION, "e") == "LifecycleTransition");
  CHECK(name(JOURNAL_CHANGE, metadata::CAUSE_PUT_TAGS, "e").empty());
  CHECK(name(JOURNAL_CHANGE, metadata::CAUSE_PLAIN, "e").empty());
}

TEST_CASE("an internal journal entry is no event") {
  Notification all;
  all.add_events("s3:ObjectRemoved:*");
  metadata::JournalEntry entry;
  entry.set_kind(metadata::JOURNAL_DELETE);
  CHECK(is_wanted(all, entry));
  entry.set_internal(true);
  CHECK_FALSE(is_wanted(all, entry));
  CHECK(event_message({"here", "photos", "acme"}, {all}, {entry}).empty());
}

TEST_CASE("events that are trimmed while the target is down are counted as a loss") {
  NotifierWorld world;
  world.notify({"s3:ObjectCreated:*"});
  world.away = true;
  world.start(1);
  world.put("lost");
  world.world.run_for(seconds(10));
  world.trim();
  world.put("kept");
  world.away = false;
  world.world.run_for(seconds(60));
  CHECK(world.heard == "+kept ");
  CHECK(world.metrics(1).find("gabion_events_losses_total{target=\"hook\"} 1\n") != std::string::npos);
}

TEST_CASE("messages are as small as the setting or the target wants them") {
  NotifierWorld world;
  world.records_max = 50;
  world.notify({"s3:ObjectCreated:*"});
  std::string all;
  const auto put_many = [&] {
    for (int i = 0; i < 400; ++i) {
      world.put(std::to_string(i));
      all += "+" + std::to_string(i) + " ";
    }
  };
  put_many();
  world.start(1);
  world.world.run_for(seconds(10));
  CHECK(world.messages == 8);
  world.bytes_max = 5000;
  put_many();
  world.world.run_for(seconds(10));
  CHECK(world.heard == all);
  CHECK(world.refused < 10);
}

TEST_CASE("an event that is always refused holds up no other bucket, and repeats no earlier event") {
  for (const Errc answer : {Errc::invalid, Errc::too_large, Errc::unavailable}) {
    NotifierWorld world;
    world.poison = answer;
    world.records_max = 1;
    world.notify({"s3:ObjectCreated:*"});
    for (const char* key : {"before", "poison", "after"}) world.put(key);
    world.start(1);
    world.world.run_for(seconds(300));
    world.create("other");
    world.notify({"s3:ObjectCreated:*"});
    world.put("elsewhere");
    world.world.run_for(seconds(10));
    CHECK(world.heard == "+before +elsewhere ");
    CHECK(world.metrics(1).find("gabion_events_failing{target=\"hook\"} 1\n") != std::string::npos);
  }
}

TEST_CASE("the events of a deleted bucket are still told, also by another node, or counted as lost") {
  for (const bool trimmed : {false, true}) {
    NotifierWorld world;
    world.notify({"s3:ObjectCreated:*", "s3:ObjectRemoved:*"});
    world.away = true;
    world.start(1);
    world.put("a");
    world.remove("a");
    world.world.run_for(seconds(3));
    world.delete_photos();
    world.stop(1);
    world.start(2);
    world.world.run_for(seconds(60));
    if (trimmed) world.trim();
    world.away = false;
    world.world.run_for(seconds(120));
    CHECK(world.heard == (trimmed ? "" : "+a -a "));
    CHECK((world.metrics(2).find("gabion_events_losses_total{target=\"hook\"} 1\n") != std::string::npos) == trimmed);
    CHECK(world.records() == (trimmed ? 2U : 1U));  // of the worker, and the status that reports the loss
  }
}

TEST_CASE("a message that a broker rejects is not overtaken within its key, and retries do not repeat its neighbours") {
  NotifierWorld world;
  world.broker = world.tests = true;
  world.rejects = [](const std::string& event) { return event == "+b"; };
  world.notify({"s3:ObjectCreated:*", "s3:ObjectRemoved:*"});
  for (const char* key : {"a", "b", "c"}) world.put(key);
  world.remove("b");
  world.start(1);
  world.world.run_for(seconds(600));
  CHECK(world.heard == "+a +c +a ");
  world.rejects = [](const std::string&) { return false; };
  world.world.run_for(seconds(70));
  CHECK(world.heard == "+a +c +a +b +c -b ");
  world.messages = 0;
  for (const char* key : {"d", "e", "f"}) world.put(key);
  world.world.run_for(seconds(5));
  CHECK(world.messages == 1);
}

TEST_CASE("what a broker has confirmed is traffic of its bucket, and what it has rejected is free") {
  NotifierWorld world;
  world.broker = true;
  world.rejects = [](const std::string& event) { return event == "+b"; };
  world.notify({"s3:ObjectCreated:*"});
  for (const char* key : {"a", "b"}) world.put(key);
  world.start(1);
  world.world.run_for(seconds(600));
  const auto tallies = world.meter.read("node");
  REQUIRE(tallies.size() == 1);
  const auto& traffic = tallies.front().content.buckets(0);
  CHECK(traffic.tenant() == "acme");
  CHECK(traffic.bucket() == world.bucket);
  CHECK(traffic.bytes_out() == world.confirmed_bytes);
}

TEST_CASE("a subscription that was removed does not come back when its bucket is deleted") {
  NotifierWorld world;
  world.notify({"s3:ObjectCreated:*"});
  world.start(1);
  world.world.run_for(seconds(10));
  metadata::Command command;
  command.mutable_set_document()->set_bucket(world.bucket);
  command.mutable_set_document()->set_kind(metadata::DOCUMENT_NOTIFICATION);
  world.metadata.apply(std::move(command));
  world.world.run_for(seconds(10));
  world.put("a");
  world.remove("a");
  world.delete_photos();
  world.world.run_for(seconds(20));
  CHECK(world.heard.empty());
}

TEST_CASE("events of other targets are not this one's") {
  NotifierWorld world;
  world.notify({"s3:ObjectCreated:*"}, "", "other");
  world.start(1);
  world.put("a");
  world.world.run_for(seconds(10));
  CHECK(world.heard.empty());
}

}  // namespace gabion::test
