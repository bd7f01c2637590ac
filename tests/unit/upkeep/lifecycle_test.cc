// The worker that carries out lifecycle rules, on simulated days: what goes and what stays, and how nodes share the work.
#include <catch2/catch_test_macros.hpp>

#include "common/log.h"
#include "gateway/upkeep/lifecycle.h"
#include "tests/support/fakes/memory_data.h"
#include "tests/support/fakes/newest_level.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {
namespace {

using namespace gateway::upkeep;  // NOLINT: the subject of every line here
using std::chrono::hours;
using std::chrono::minutes;

class LifecycleWorld {
 public:
  LifecycleWorld() {
    log::set_level(log::Level::off);
    raise_to_newest_level(metadata);
  }
  ~LifecycleWorld() {
    for (auto& [node, worker] : workers_) world.run(worker->stop());
  }

  Lifecycle& start(std::uint32_t node) {
    Lifecycle::LifecycleOptions options;
    options.node = node;
    options.data = &data;
    auto& worker = workers_[node];
    worker = std::make_unique<Lifecycle>(metadata, world.clock(), world.rng(), pace, options);
    worker->start(world.executor());
    return *worker;
  }
  void stop(std::uint32_t node) {
    world.run(workers_.at(node)->stop());
    workers_.erase(node);
  }

  // So much later on the clock of the wall, and long enough for the workers to notice: they look every five minutes.
  void pass(std::chrono::microseconds time) {
    world.clock().jump_wall(time.count());
    world.run_for(minutes(6));
  }

  metadata::CommandResult apply(metadata::Command command) {
    auto result = metadata.apply(std::move(command));
    CHECK(result.outcome() == metadata::APPLIED);
    return result;
  }
  metadata::BucketId make_bucket(const std::string& name) {
    metadata::Command command;
    command.mutable_create_bucket()->set_name(name);
    return apply(std::move(command)).bucket().id();
  }
  metadata::BucketId make_versioned_bucket(const std::string& name) {
    metadata::Command command;
    command.mutable_set_versioning()->set_bucket(make_bucket(name));
    command.mutable_set_versioning()->set_versioning(metadata::VERSIONING_ENABLED);
    return apply(std::move(command)).bucket().id();
  }
  void put_version(metadata::BucketId bucket, const std::string& key, bool legal_hold = false) {
    metadata::Command command;
    auto& put = *command.mutable_put_object();
    put.set_bucket(bucket);
    put.set_key(key);
    put.set_versioning(metadata::VERSIONING_ENABLED);
    if (legal_hold) put.mutable_version()->mutable_lock()->set_legal_hold(true);
    apply(std::move(command));
  }
  void put_marker(metadata::BucketId bucket, const std::string& key) {
    metadata::Command command;
    auto& remove = *command.mutable_delete_object();
    remove.set_bucket(bucket);
    remove.set_key(key);
    remove.set_versioning(metadata::VERSIONING_ENABLED);
    apply(std::move(command));
  }
  // "a a* b-": a has two versions, the older one marked, and b is deleted.
  std::string versions(metadata::BucketId bucket) {
    metadata::ListVersionsRequest request;
    request.bucket = bucket;
    const auto page = world.run(metadata.list_versions({}, request));
    std::string out;
    for (const auto& version : page->versions) {
      out += version.key + (version.delete_marker ? "-" : "") + (version.current ? " " : "* ");
    }
    return out;
  }
  void put(metadata::BucketId bucket, const std::string& key, const std::string& team = "") {
    metadata::Command command;
    auto& put = *command.mutable_put_object();
    put.set_bucket(bucket);
    put.set_key(key);
    if (!team.empty()) {
      auto& tag = *put.mutable_version()->add_tags();
      tag.set_name("team");
      tag.set_value(team);
    }
    apply(std::move(command));
  }
  void put_bytes(metadata::BucketId bucket, const std::string& key, const std::string& content, const std::string& team = "") {
    metadata::Command command;
    auto& put = *command.mutable_put_object();
    put.set_bucket(bucket);
    put.set_key(key);
    put.mutable_version()->set_size(content.size());
    put.mutable_manifest()->set_size(content.size());
    put.mutable_manifest()->set_inline_data(content);
    put.mutable_manifest()->set_wrapped_key("tenant");
    if (!team.empty()) put.mutable_version()->add_tags()->set_name("team");
    if (!team.empty()) put.mutable_version()->mutable_tags(0)->set_value(team);
    apply(std::move(command));
  }
  metadata::Object object(metadata::BucketId bucket, const std::string& key) {
    return *world.run(metadata.object({}, bucket, key, metadata::Metadata::With::manifest));
  }
  std::string class_of(metadata::BucketId bucket, const std::string& key) { return object(bucket, key).version.storage_class(); }
  void upload(metadata::BucketId bucket, const std::string& key) {
    metadata::Command command;
    auto& create = *command.mutable_create_upload();
    create.set_bucket(bucket);
    create.mutable_upload()->set_id("upload-of-" + key);
    create.mutable_upload()->set_key(key);
    create.mutable_upload()->set_initiated_us(world.clock().wall());
    apply(std::move(command));
  }
  void set_rules(metadata::BucketId bucket, std::vector<Rule> rules) {
    Rules all;
    for (Rule& rule : rules) *all.add_rules() = std::move(rule);
    metadata::Command command;
    auto& document = *command.mutable_set_document();
    document.set_bucket(bucket);
    document.set_kind(metadata::DOCUMENT_LIFECYCLE);
    document.set_content(all.SerializeAsString());
    apply(std::move(command));
  }
  std::string keys(metadata::BucketId bucket) {
    metadata::ListRequest request;
    request.bucket = bucket;
    const auto page = world.run(metadata.list_objects({}, request));
    std::string out;
    for (const auto& object : page->objects) out += object.key + " ";
    return out;
  }
  std::vector<Walk> walks() { return *world.run(list_walks({}, metadata, world.clock())); }

  sim::SimWorld world{7};
  MemoryMetadata metadata{world.clock()};
  MemoryData data{metadata};
  gateway::data::Pace pace{world.clock()};

 private:
  std::map<std::uint32_t, std::unique_ptr<Lifecycle>> workers_;
};

Rule expiration_after(std::uint32_t days, const std::string& prefix = "") {
  Rule rule;
  rule.set_id("expire-" + prefix);
  rule.set_enabled(true);
  rule.mutable_filter()->set_prefix(prefix);
  rule.set_expire_days(days);
  return rule;
}

Rule move_after(std::uint32_t days, const std::string& storage_class) {
  Rule rule = expire_after(0);
  rule.add_transitions()->set_days(days);
  rule.mutable_transitions(0)->set_storage_class(storage_class);
  return rule;
}

const std::string kLarge(200'000, 'x');

}  // namespace

TEST_CASE("removals are not limited to a rate") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("logs");
  for (int i = 0; i < 3000; ++i) world.put(bucket, std::to_string(i));
  world.set_rules(bucket, {expiration_after(1)});
  world.world.clock().jump_wall(std::chrono::microseconds(hours(72)).count());
  world.start(1);
  world.world.run_for(std::chrono::seconds(1));
  CHECK(world.keys(bucket).empty());
}

// The simulation begins at eight in the morning.
TEST_CASE("objects go soon after the midnight at which they are due, and others stay") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.put(bucket, "logs/1");
  world.put(bucket, "photo");
  world.set_rules(bucket, {expiration_after(1, "logs/")});
  world.start(1);
  world.pass(hours(12));
  world.put(bucket, "logs/2");
  world.pass(hours(12));
  world.put(bucket, "logs/3");
  world.pass(hours(15));
  CHECK(world.keys(bucket) == "logs/1 logs/2 logs/3 photo ");
  world.pass(hours(1));
  CHECK(world.keys(bucket) == "logs/3 photo ");
  world.pass(hours(24));
  CHECK(world.keys(bucket) == "photo ");
  const auto walks = world.walks();
  REQUIRE(walks.size() == 1);
  CHECK(walks[0].bucket_name() == "photos");
  CHECK(walks[0].finished_us() != 0);
  CHECK(walks[0].tally().expired() == 1);
}

TEST_CASE("a size filter judges a link by its content, and leaves it alone if that size is unknown") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  const auto put_link = [&](const std::string& key, metadata::LinkKind kind, std::uint64_t size) {
    metadata::Command command;
    command.mutable_put_object()->set_bucket(bucket);
    command.mutable_put_object()->set_key(key);
    metadata::ObjectLink& link = *command.mutable_put_object()->mutable_version()->mutable_link();
    link.set_kind(kind);
    link.set_size(size);
    if (kind == metadata::LINK_STATIC || key == "pinned") link.set_etag(std::string(32, 'e'));
    if (kind != metadata::LINK_STATIC) link.set_target("segments/a");
    world.apply(command);
  };
  put_link("dynamic", metadata::LINK_DYNAMIC, 0);
  put_link("large", metadata::LINK_STATIC, 5000);
  put_link("pinned", metadata::LINK_SYMLINK, 0);  // a static symlink to a dynamic large object
  put_link("small", metadata::LINK_STATIC, 5);
  put_link("symlink", metadata::LINK_SYMLINK, 0);
  Rule rule = expiration_after(1);
  rule.mutable_filter()->set_smaller_than(1000);
  world.set_rules(bucket, {rule});
  world.start(1);
  world.pass(hours(48));
  CHECK(world.keys(bucket) == "dynamic large pinned symlink ");
}

TEST_CASE("tags are looked at before an object goes") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.put(bucket, "a", "web");
  world.put(bucket, "b", "db");
  world.put(bucket, "c");
  Rule rule = expiration_after(1);
  rule.mutable_filter()->add_tags()->set_key("team");
  rule.mutable_filter()->mutable_tags(0)->set_value("web");
  world.set_rules(bucket, {rule});
  world.start(1);
  world.pass(hours(48));
  CHECK(world.keys(bucket) == "b c ");
}

TEST_CASE("an object that took the place of the one that was judged stays") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.put(bucket, "a");
  world.put(bucket, "b");
  world.set_rules(bucket, {expiration_after(1)});
  bool replaced = false;
  world.metadata.before_commit([](const metadata::Command& command) { return command.has_delete_objects(); },
                               [&] {
                                 world.put(bucket, "a");
                                 replaced = true;
                               });
  world.start(1);
  world.pass(hours(48));
  CHECK(replaced);
  CHECK(world.keys(bucket) == "a ");
  CHECK(world.walks().at(0).tally().expired() == 1);
}

TEST_CASE("uploads that nobody finishes are aborted") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.upload(bucket, "old");
  Rule rule = expiration_after(0);
  rule.set_abort_days(1);
  world.set_rules(bucket, {rule});
  world.start(1);
  world.pass(hours(24));
  world.upload(bucket, "new");
  world.pass(hours(16));
  metadata::ListUploadsRequest request;
  request.bucket = bucket;
  const auto left = world.world.run(world.metadata.list_uploads({}, request));
  REQUIRE(left->uploads.size() == 1);
  CHECK(left->uploads[0].key() == "new");
  CHECK(world.walks().at(0).tally().aborted() == 1);
}

TEST_CASE("where versions are kept an expired object is hidden, and old versions go but for the newest") {
  LifecycleWorld world;
  const auto bucket = world.make_versioned_bucket("photos");
  for (int i = 0; i < 4; ++i) world.put_version(bucket, "a");
  world.put_version(bucket, "logs/b");
  Rule noncurrent = expiration_after(0);
  noncurrent.set_noncurrent_days(1);
  noncurrent.set_keep_noncurrent(1);
  world.set_rules(bucket, {expiration_after(1, "logs/"), noncurrent});
  world.start(1);
  CHECK(world.versions(bucket) == "a a* a* a* logs/b ");
  world.pass(hours(40));
  CHECK(world.versions(bucket) == "a a* logs/b- logs/b* ");
  CHECK(world.walks().at(0).tally().removed() == 2);
  CHECK(world.walks().at(0).tally().expired() == 1);
  world.pass(hours(24 * 10));
  CHECK(world.versions(bucket) == "a a* logs/b- logs/b* ");  // each key keeps one
}

TEST_CASE("a delete marker goes once its versions have gone") {
  LifecycleWorld world;
  const auto bucket = world.make_versioned_bucket("photos");
  world.put_version(bucket, "a");
  world.put_marker(bucket, "a");
  Rule rule = expiration_after(0);
  rule.set_noncurrent_days(1);
  Rule markers = expiration_after(0);
  markers.set_expire_lone_marker(true);
  world.set_rules(bucket, {rule, markers});
  world.start(1);
  world.world.run_for(minutes(6));
  CHECK(world.versions(bucket) == "a- a* ");
  world.pass(hours(40));
  CHECK(world.versions(bucket) == "a- ");
  world.pass(hours(24));
  CHECK(world.versions(bucket).empty());
}

TEST_CASE("a locked version stays, and is counted") {
  LifecycleWorld world;
  const auto bucket = world.make_versioned_bucket("photos");
  world.put_version(bucket, "a", true);
  world.put_version(bucket, "a");
  Rule rule = expiration_after(0);
  rule.set_noncurrent_days(1);
  world.set_rules(bucket, {rule});
  world.start(1);
  world.pass(hours(48));
  CHECK(world.versions(bucket) == "a a* ");
  CHECK(world.walks().at(0).tally().locked() == 1);
}

TEST_CASE("an old version that is the current one again stays") {
  LifecycleWorld world;
  const auto bucket = world.make_versioned_bucket("photos");
  world.put_version(bucket, "a");
  world.put_version(bucket, "a");
  Rule rule = expiration_after(0);
  rule.set_noncurrent_days(1);
  world.set_rules(bucket, {rule});
  const auto newest = world.world.run(world.metadata.object({}, bucket, "a", metadata::Metadata::With::version));
  metadata::Command command;
  command.mutable_delete_object()->set_bucket(bucket);
  command.mutable_delete_object()->set_key("a");
  command.mutable_delete_object()->set_version_id(newest->version.version_id());
  world.apply(std::move(command));
  world.start(1);
  world.pass(hours(48));
  CHECK(world.versions(bucket) == "a ");
}

TEST_CASE("each bucket is walked through by one node a day, and new rules are carried out at once") {
  LifecycleWorld world;
  std::vector<metadata::BucketId> buckets;
  for (int i = 0; i < 20; ++i) {
    buckets.push_back(world.make_bucket("bucket-" + std::to_string(i)));
    world.put(buckets.back(), "key");
    world.set_rules(buckets.back(), {expiration_after(100)});
  }
  for (std::uint32_t node = 1; node <= 3; ++node) world.start(node);
  world.world.run_for(minutes(6));
  const auto first = world.walks();
  REQUIRE(first.size() == buckets.size());
  std::set<std::uint32_t> nodes;
  for (const Walk& walk : first) {
    CHECK(walk.finished_us() != 0);
    CHECK(walk.tally().seen() == 1);
    nodes.insert(walk.node());
  }
  CHECK(nodes.size() > 1);
  world.pass(hours(10));
  CHECK(world.walks().at(3).started_us() == first.at(3).started_us());
  world.set_rules(buckets[0], {expiration_after(50)});
  world.world.run_for(minutes(6));
  CHECK(world.walks().at(0).started_us() > first.at(0).started_us());
}

TEST_CASE("new and changed rules start within seconds on one of the nodes, and are listed while they wait") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.put(bucket, "a");
  world.put(bucket, "b");
  for (std::uint32_t node = 1; node <= 3; ++node) world.start(node);
  world.pass(hours(72));
  for (const auto& [prefix, left] : {std::pair("a", "b "), std::pair("b", "")}) {
    world.set_rules(bucket, {expiration_after(1, prefix)});
    world.world.run_for(std::chrono::seconds(3));
    CHECK(world.keys(bucket) == left);
    CHECK(world.walks().at(0).tally().expired() == 1);
  }
  for (std::uint32_t node = 1; node <= 3; ++node) world.stop(node);
  world.set_rules(bucket, {expiration_after(2)});
  const auto waiting = world.walks();
  REQUIRE(waiting.size() == 1);
  CHECK((waiting[0].bucket_name() == "photos" && waiting[0].left() && waiting[0].finished_us() == 0));
}

TEST_CASE("another node goes on with the walk of one that is gone, and not of one that is at it") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  for (const char* key : {"a", "b", "c"}) world.put(bucket, key);
  world.set_rules(bucket, {expiration_after(1)});
  world.pass(hours(48));
  // A node has done all up to `a` and writes its record no more.
  Claims claims(world.metadata, world.world.clock(), "lifecycle/");
  Walk walk;
  walk.set_rules(rules_revision(*world.world.run(world.metadata.bucket({}, "photos"))));
  walk.set_started_us(world.world.clock().wall());
  walk.set_node(9);
  walk.set_key("a");
  const std::string name = fmt::format("{:016x}", bucket);
  CHECK(world.world.run(claims.write({}, name, 0, walk.SerializeAsString())).has_value());
  world.start(1);
  world.world.run_for(std::chrono::seconds(50));
  CHECK(world.keys(bucket) == "a b c ");
  world.world.run_for(minutes(10));
  CHECK(world.keys(bucket) == "a ");
  CHECK(world.walks().at(0).node() == 1);
  CHECK(world.walks().at(0).finished_us() != 0);
}

TEST_CASE("nothing expires while background work is paused") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.put(bucket, "a");
  world.set_rules(bucket, {expiration_after(1)});
  Lifecycle& worker = world.start(1);
  worker.set_paused(true);
  world.pass(hours(72));
  CHECK(world.keys(bucket) == "a ");
  worker.set_paused(false);
  world.world.run_for(minutes(6));
  CHECK(world.keys(bucket).empty());
}

TEST_CASE("what is known of a bucket's walks goes with its rules") {
  LifecycleWorld world;
  const auto bucket = world.make_bucket("photos");
  world.set_rules(bucket, {expiration_after(1)});
  world.start(1);
  world.world.run_for(minutes(10));
  CHECK(world.walks().size() == 1);
  metadata::Command command;
  command.mutable_set_document()->set_bucket(bucket);
  command.mutable_set_document()->set_kind(metadata::DOCUMENT_LIFECYCLE);
  world.apply(std::move(command));
  world.world.run_for(minutes(10));
  CHECK(world.walks().empty());
}

TEST_CASE("objects come into another storage class with their bytes, under the key that they were under") {
  LifecycleWorld world;
  world.data.classes = {"STANDARD_IA"};
  const auto bucket = world.make_bucket("photos");
  world.put_bytes(bucket, "a", kLarge, "web");
  world.put_bytes(bucket, "b", kLarge, "db");
  world.put_bytes(bucket, "small", "x", "web");
  Rule rule = move_after(1, "STANDARD_IA");
  rule.mutable_filter()->add_tags()->set_key("team");
  rule.mutable_filter()->mutable_tags(0)->set_value("web");
  world.set_rules(bucket, {rule, move_after(1, "GLACIER_IR")});  // of which there is none
  const auto before = world.object(bucket, "a");
  world.start(1);
  world.pass(hours(48));
  const auto after = world.object(bucket, "a");
  CHECK(after.version.storage_class() == "STANDARD_IA");
  CHECK(after.version.modified_us() == before.version.modified_us());
  CHECK(after.manifest.storage_class() == "STANDARD_IA");
  CHECK(after.manifest.inline_data() == kLarge);
  CHECK(after.manifest.wrapped_key() == "tenant");
  CHECK(world.class_of(bucket, "b").empty());
  CHECK(world.class_of(bucket, "small").empty());
  CHECK(world.walks().at(0).tally().moved() == 1);
  world.pass(hours(24));
  CHECK(world.data.counts().opened == 1);
}

TEST_CASE("whoever overwrites an object while it is moved wins, and one that cannot be read is tried again") {
  LifecycleWorld world;
  world.data.classes = {"STANDARD_IA"};
  const auto bucket = world.make_bucket("photos");
  world.put_bytes(bucket, "a", kLarge);
  world.set_rules(bucket, {move_after(1, "STANDARD_IA")});
  world.data.fail_reads(Error(Errc::unavailable, "no drive works"));
  world.start(1);
  world.pass(hours(48));
  CHECK(world.walks().at(0).tally().unmoved() == 1);
  world.data.fail_reads(std::nullopt);
  world.metadata.before_commit([](const metadata::Command& command) { return command.has_transition_version(); },
                               [&] { world.put_bytes(bucket, "a", std::string(300'000, 'y')); });
  world.pass(hours(24));
  CHECK(world.object(bucket, "a").version.size() == 300'000);
  CHECK(world.class_of(bucket, "a").empty());
  CHECK(world.data.counts().dropped == 2);
  CHECK(world.walks().at(0).tally().moved() == 0);
  world.pass(hours(48));
  CHECK(world.class_of(bucket, "a") == "STANDARD_IA");
}

}  // namespace gabion::test
