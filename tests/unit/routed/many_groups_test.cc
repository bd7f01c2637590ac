// What following the metadata costs where there are many groups, and that hints hide no change.
#include <fmt/format.h>

#include "gateway/limits/readings.h"
#include "gateway/objects/change_watcher.h"
#include "gateway/upkeep/notifier.h"
#include "tests/unit/routed/merging.h"
#include "tests/unit/routed/routed_world.h"

namespace gabion::metadata::test {
namespace {

// Each bucket has its own group. The tenant of bucket N is "tN".
struct ManyGroups : RoutedWorld {
  static constexpr int kBuckets = 20;

  ManyGroups() {
    upgrade();
    for (int i = 0; i < kBuckets; ++i) {
      Command create = create_bucket(fmt::format("t{}:b", i));
      create.mutable_create_bucket()->set_owner(fmt::format("t{}", i));
      buckets.push_back(commit(std::move(create)).bucket().id());
    }
    for (int i = 1; i < kBuckets; ++i) split(buckets[i], "");
    groups.before_read = [this](ReadRequest read) { return note(std::move(read)); };
  }
  void split(BucketId bucket, const std::string& key) {
    groups.split(bucket, key);
    for (const GroupId group : groups.all()) groups.trim(group);
  }
  task<void> note(ReadRequest read) {
    asked.insert(read.group());
    ++reads[read.what_case()];
    co_return;
  }
  void forget() {
    asked.clear();
    reads.clear();
  }
  void write(BucketId bucket, const std::string& key) {
    REQUIRE(world.run(other.metadata().commit(Context(), put(bucket, key, "text"))).value().outcome() == APPLIED);
  }
  // One heartbeat of the leader of all groups, except a silent one, and then one of the gateway.
  void beat(std::optional<GroupId> silent = {}) {
    world.run_for(std::chrono::milliseconds(500));
    cluster::Heartbeat heartbeat;
    for (const GroupId group : groups.all()) {
      if (group == silent) continue;
      cluster::GroupReport& report = *heartbeat.add_groups();
      report.set_group(group);
      report.set_quiet_since(groups.at(group).quiet_since());
      report.set_no_repairs(true);
    }
    const TimePoint now = world.clock().now();
    board.hear(heartbeat, now);
    board.set_revisions(world.run(groups.at(kRootGroup).revisions(Context())).value(), groups.all().size(), now);
    cluster::HeartbeatReply reply;
    board.add_to(reply, gateway.metadata().hints().seen(), now);
    gateway.metadata().hints().hear(reply, now);
    forget();
  }

  GroupsGateway other{world, groups};
  std::vector<BucketId> buckets;
  cluster::HintBoard board;
  std::set<GroupId> asked;
  std::map<ReadRequest::WhatCase, int> reads;
};

Command set_any_record(const std::string& key) {
  Command command;
  Record& record = *command.mutable_change_records()->add_records();
  record.set_key(key);
  record.set_value("value");
  return command;
}

}  // namespace

TEST_CASE("lagging reads of records need no message, and miss neither own commits nor those older than the lag") {
  ManyGroups w;
  RecordPosition position;
  const auto news = [&](Context ctx) {
    const RecordPage page = w.world.run(w.gateway.metadata().records(ctx, position, 100)).value();
    position = page.next;
    return page.records.size();
  };
  w.commit(set_any_record("first"));
  CHECK(news(lagging({})) == 1);
  w.beat();
  CHECK(news(lagging({})) == 0);
  CHECK(w.reads.empty());
  w.commit(set_any_record("own"));
  CHECK(news(lagging({})) == 1);
  for (const int way : {0, 1, 2}) {
    w.beat();
    REQUIRE(w.world.run(w.other.metadata().commit(Context(), set_any_record("other"))).has_value());
    if (way == 1) w.beat();
    if (way == 2) w.world.run_for(kLagMax + std::chrono::milliseconds(1));
    CHECK(news(way == 0 ? Context() : lagging({})) == 1);
  }
}

TEST_CASE("a group is asked for changes when it reports some, is silent, or the position is not one that it gave") {
  ManyGroups w;
  const auto changes = [&](ChangePosition since) {
    return w.world.run(w.gateway.metadata().changed_buckets(lagging({}), 3, since)).value();
  };
  w.beat();
  std::uint64_t position = changes({}).position;
  w.beat();
  CHECK(changes(position).known);
  CHECK(w.asked.empty());
  CHECK(!w.gateway.metadata().may_have_repairs());
  CHECK(!changes(position + 1000).known);
  w.write(w.buckets[3], "key");
  w.beat();
  CHECK(changes(position).buckets == std::vector{w.buckets[3]});
  position = changes(position).position;
  for (int i = 0; i < 5; ++i) w.beat(3);
  CHECK(changes(position).known);
  CHECK(w.asked == std::set<GroupId>{3});
  CHECK(w.gateway.metadata().may_have_repairs());
}

TEST_CASE("the groups of a bucket are current, and the cluster's state is sent only when it has changed") {
  ManyGroups w;
  const auto groups_of = [&](int bucket) {
    return w.world.run(w.gateway.metadata().groups_of(Context(), {w.buckets[bucket]})).value();
  };
  CHECK(groups_of(0) == std::vector<GroupId>{0});
  CHECK(groups_of(19) == std::vector<GroupId>{19});
  w.split(w.buckets[4], "m");
  w.forget();
  CHECK(groups_of(4) == std::vector<GroupId>{4, 20});
  CHECK(groups_of(5) == std::vector<GroupId>{5});
  CHECK(w.reads[ReadRequest::kClusterState] == 1);
}

TEST_CASE("a quota reading asks only the groups of its subject, and counts each object once across splits and merges") {
  namespace limits = gateway::limits;
  ManyGroups w;
  auto subjects = std::make_shared<limits::Subjects>();
  limits::Subject tenant;
  tenant.id = "t7";
  tenant.limits.set_objects(100);
  tenant.counters = std::make_shared<limits::Counters>();
  const auto subject = subjects->tenants["t7"] = std::make_shared<const limits::Subject>(tenant);
  limits::Readings::Options options;
  options.metadata = &w.gateway.metadata();
  options.clock = &w.world.clock();
  options.executor = w.world.executor();
  options.subjects = [&] { return subjects; };
  limits::Readings readings(options);
  const auto read = [&](std::vector<limits::SubjectPtr> wanted) {
    w.forget();
    REQUIRE(w.world.run(readings.read(std::move(wanted), 0)).has_value());
    return tenant.counters->stored.told().value().objects;
  };
  w.write(w.buckets[7], "a");
  w.write(w.buckets[8], "of another tenant");
  CHECK(read({subject}) == 1);
  w.write(w.buckets[7], "z");
  CHECK(read({subject}) == 2);
  CHECK(w.asked == std::set<GroupId>{0, 7});
  CHECK(w.reads[ReadRequest::kBuckets] == 0);
  w.split(w.buckets[7], "m");
  CHECK(read({subject}) == 2);
  w.split(w.buckets[7], "b");
  w.write(w.buckets[7], "c");
  w.beat();
  readings.note_written(w.buckets[7]);
  CHECK(read({}) == 3);
  REQUIRE(Merging(w).age_and_merge() == 1);
  CHECK(read({subject}) == 3);
  for (const char* key : {"a", "c", "z"}) w.commit(remove(w.buckets[7], key));
  REQUIRE(w.commit(delete_bucket("t7:b")).outcome() == APPLIED);
  CHECK(read({subject}) == 0);
  CHECK(tenant.counters->stored.told().value().buckets == 0);
}

TEST_CASE("long polls ask only the groups of their buckets, and follow a bucket into a new group") {
  ManyGroups w;
  gateway::objects::ChangeWatcher watcher(w.gateway.metadata(), w.world.clock());
  watcher.start(w.world.executor());
  {
    auto watch = watcher.watch(w.buckets[5]);
    const auto woken = [&] { return w.world.run(watch.wait(w.world.clock().now() + std::chrono::seconds(5))); };
    while (woken()) continue;
    CHECK(w.asked == std::set<GroupId>{0, 5});
    w.split(w.buckets[5], "m");
    while (woken()) continue;
    w.write(w.buckets[5], "z");
    CHECK(woken());
  }
  w.world.run(watcher.stop());
}

TEST_CASE("the notifier reads no journal of an idle bucket, and loses no event in two splits between its looks") {
  namespace upkeep = gateway::upkeep;
  ManyGroups w;
  upkeep::Notifications all;
  all.add_notifications()->set_target("hook");
  all.mutable_notifications(0)->add_events("s3:ObjectCreated:*");
  Command command;
  command.mutable_set_document()->set_bucket(w.buckets[2]);
  command.mutable_set_document()->set_kind(DOCUMENT_NOTIFICATION);
  command.mutable_set_document()->set_content(all.SerializeAsString());
  w.commit(command);
  std::string heard;
  upkeep::Notifier::NotifierOptions options;
  options.node = 1;
  options.target = "hook";
  options.send = [&heard](std::string message) -> task<Result<void>> {
    heard += message;
    co_return Result<void>();
  };
  upkeep::Notifier notifier(w.gateway.metadata(), w.world.clock(), options);
  notifier.start(w.world.executor());
  w.write(w.buckets[2], "x-first");
  w.world.run_for(std::chrono::seconds(10));
  CHECK(std::exchange(heard, {}).find("x-first") != std::string::npos);
  w.forget();
  w.world.run_for(std::chrono::seconds(20));
  CHECK(w.asked == std::set<GroupId>{0, 2});
  CHECK(w.reads[ReadRequest::kJournal] + w.reads[ReadRequest::kBuckets] == 0);
  w.write(w.buckets[2], "x-second");
  w.split(w.buckets[2], "m");
  w.split(w.buckets[2], "s");
  w.world.run_for(std::chrono::seconds(5));
  CHECK(heard.find("x-second") != std::string::npos);
  CHECK(heard.find("x-first") == std::string::npos);
  w.world.run(notifier.stop());
}

}  // namespace gabion::metadata::test
