// A deep scrub finds each kind of damage, and the list of lost objects follows what happens to them afterwards.
#include "maintenance/scrub/object_scrub.h"

#include "health_world.h"
#include "maintenance/scrub/loss_watch.h"
#include "maintenance/scrub/object_digests.h"

namespace gabion::test {
namespace {

using gateway::data::Damage;
using gateway::data::ObjectDigests;
using gateway::data::ScrubReport;
using LostByKey = std::map<std::string, Damage>;

task<bool> always() { co_return true; }

struct ScrubWorld : HealthWorld {
  explicit ScrubWorld(std::size_t lost_max = 100) : objects(store.core(), records, ids, lost_max) {
    repairer.start(world.executor());
    watch.start(world.executor());
  }
  ~ScrubWorld() {
    world.run(watch.stop());
    world.run(repairer.stop());
  }
  ScrubReport scrub(gateway::data::Share share = {}, gateway::data::MayContinue may_continue = always) {
    ScrubReport report;
    REQUIRE(world.run(objects.scan({}, {share, nullptr, std::move(may_continue), {}}, report)));
    return report;
  }
  LostByKey lost() {
    world.run_for(std::chrono::minutes(3));
    LostByKey out;
    const auto entries = world.run(records.read<gateway::data::LostObject>({}, std::string(gateway::data::kLostRecords)));
    for (const auto& entry : entries.value()) out[entry.value.key()] = entry.value.damage();
    return out;
  }
  bool overflowed() { return world.run(records.count({}, std::string(gateway::data::kLostOverflowRecord))).value() != 0; }
  // What a CopyObject did to its source after a wrong read.
  void rewrap_with_key_of(const std::string& key, const std::string& other) {
    metadata::Command command;
    metadata::RewrapKeys::Key& change = *command.mutable_rewrap_keys()->add_keys();
    change.set_manifest(object(key).version.manifest());
    change.set_from(object(key).manifest.wrapped_key());
    change.set_to(object(other).manifest.wrapped_key());
    REQUIRE(metadata.apply(std::move(command)).outcome() == metadata::APPLIED);
  }

  OpaqueIds ids;
  gateway::data::ObjectScrubber objects;
  gateway::data::Repairer repairer{store, {}};
  gateway::data::LossWatch watch{store.core(), objects, repairer, [] { return true; }};
};

ObjectDigests::Match match_of(const metadata::Version& version, const metadata::Manifest& manifest, std::string_view content) {
  ObjectDigests digests(version, manifest);
  for (std::size_t i = 0; i < content.size(); i += 3) digests.update(as_bytes(content.substr(i, 3)));
  return digests.finish().match;
}

std::string md5_of(const std::string& text) { return md5(as_bytes(text)); }

}  // namespace

TEST_CASE("a deep scrub finds wrong keys, wrong bytes, missing shards and damaged rows, and goes on") {
  ScrubWorld w;
  for (const std::size_t size : {100, 20'000, 300'000}) {
    const std::string name = std::to_string(size);
    w.put("intact " + name, w.text(size));
    w.put("wrong key " + name, w.text(size));
    w.rewrap_with_key_of("wrong key " + name, "intact " + name);
    w.put("wrong bytes " + name, w.text(size), HealthWorld::version_of(w.text(size)));
  }
  for (const char* key : {"degraded", "no shards", "bad row"}) w.put(key, w.text(300'000));
  w.put("wrong size", w.text(100), HealthWorld::version_of(w.text(99)));
  w.lose_shards("degraded", 2);
  w.lose_shards("no shards", 3);
  w.metadata.failing["bad row"] = Errc::corrupt;
  const ScrubReport report = w.scrub();
  CHECK(report.verified_objects() == 4);
  CHECK(report.lost_objects() == 9);
  LostByKey expected{{"no shards", Damage::DAMAGE_CORRUPT}, {"bad row", Damage::DAMAGE_CORRUPT}};
  expected["wrong size"] = Damage::DAMAGE_CORRUPT;
  for (const std::string size : {"100", "20000", "300000"}) {
    expected["wrong key " + size] = Damage::DAMAGE_CORRUPT;
    expected["wrong bytes " + size] = Damage::DAMAGE_MISMATCH;
  }
  CHECK(w.lost() == expected);

  w.remove("no shards");
  w.put("wrong bytes 100", "replaced");
  expected.erase("no shards");
  expected.erase("wrong bytes 100");
  CHECK(w.lost() == expected);
}

TEST_CASE("the shares of a deep scrub cover every version once, over several pages") {
  ScrubWorld w;
  for (int i = 0; i < 600; ++i) w.put(std::to_string(i), w.text(10));
  const std::uint64_t first = w.scrub({0, 2}).verified_objects();
  CHECK((first > 0 && first < 600));
  CHECK(first + w.scrub({1, 2}).verified_objects() == 600);
}

TEST_CASE("unavailable metadata is waited for and makes no object lost") {
  ScrubWorld w;
  w.put("key", w.text(100));
  w.metadata.failing["key"] = Errc::unavailable;
  int asked = 0;
  const auto recover = [&] {
    if (++asked == 30) w.metadata.failing.clear();
    return always();
  };
  CHECK(w.scrub({}, recover).verified_objects() == 1);
  CHECK(w.lost().empty());
}

TEST_CASE("an object on drives that are down leaves the list when they are back") {
  ScrubWorld w;
  w.put("key", w.text(300'000));
  for (int i = 0; i < 3; ++i) w.drives[i]->faults.down = true;
  CHECK(w.scrub().lost_objects() == 1);
  CHECK(w.lost() == LostByKey{{"key", Damage::DAMAGE_UNAVAILABLE}});
  for (int i = 0; i < 3; ++i) w.drives[i]->faults.down = false;
  CHECK(w.lost().empty());
}

TEST_CASE("an object that repair cannot rebuild is listed without a scrub") {
  ScrubWorld w;
  w.put("key", w.text(300'000));
  w.put("other", w.text(300'000));
  w.lose_shards("key", 3);
  const metadata::Object object = w.object("key");
  CHECK_FALSE(w.world.run(read_all(w.store, object.version.manifest(), object.manifest, 0, 300'000)));
  CHECK(w.lost() == LostByKey{{"key", Damage::DAMAGE_CORRUPT}});
}

TEST_CASE("the list of lost objects is bounded, and is incomplete until another deep scrub has ended") {
  ScrubWorld w(3);
  for (int i = 0; i < 40; ++i) w.put(std::to_string(i), w.text(10), HealthWorld::version_of(w.text(10)));
  CHECK(w.scrub().lost_objects() == 40);
  CHECK(w.lost().size() < 3 + 8);  // eight objects are verified at once
  for (int i = 0; i < 40; ++i) w.remove(std::to_string(i));
  for (const bool deep : {false, true}) {
    CHECK(w.lost().empty());
    CHECK(w.overflowed());
    w.edit([&](metadata::ClusterState& state) {
      metadata::cluster::Facts facts;
      facts.now_us = w.world.clock().wall();
      metadata::cluster::find_job(state, metadata::cluster::start_job(state, metadata::JOB_SCRUB, "", facts))->set_deep(deep);
      metadata::cluster::test::finish_jobs(state);
    });
  }
  CHECK(w.lost().empty());
  CHECK_FALSE(w.overflowed());
}

TEST_CASE("the ETags of multipart and appended objects are verified where their boundaries are known") {
  metadata::Version version;
  metadata::Manifest manifest;
  version.set_size(9);
  manifest.set_size(9);
  version.set_etag_parts(3);
  for (const std::uint64_t size : {4, 3, 2}) manifest.add_slices()->set_length(size);
  SECTION("appended") {
    version.set_etag(md5_of(md5_of(md5_of("aaaa") + md5_of("bbb")) + md5_of("cc")));
    CHECK(match_of(version, manifest, "aaaabbbcc") == ObjectDigests::Match::yes);
    manifest.clear_slices();  // as after a transition
    CHECK(match_of(version, manifest, "aaaabbbcc") == ObjectDigests::Match::nothing_to_compare);
    *version.mutable_checksum() = HealthWorld::version_of("aaaabbbcc").checksum();
    CHECK(match_of(version, manifest, "aaaabbbcc") == ObjectDigests::Match::yes);
    CHECK(match_of(version, manifest, "aaaabbbcX") == ObjectDigests::Match::no);
  }
  SECTION("multipart") {
    for (const std::uint64_t size : {4, 3, 2}) manifest.add_parts()->set_size(size);
    version.set_etag(md5_of(md5_of("aaaa") + md5_of("bbb") + md5_of("cc")));
    CHECK(match_of(version, manifest, "aaaabbbcc") == ObjectDigests::Match::yes);
    CHECK(match_of(version, manifest, "aaaabXbcc") == ObjectDigests::Match::no);
    version.set_etag(md5_of(md5_of(md5_of("aaaa") + md5_of("bbb")) + md5_of("cc")));  // the last part was appended
    CHECK(match_of(version, manifest, "aaaabbbcc") == ObjectDigests::Match::yes);
    *manifest.mutable_parts(1)->mutable_checksum() = HealthWorld::version_of("bXb").checksum();
    CHECK(match_of(version, manifest, "aaaabbbcc") == ObjectDigests::Match::no);
  }
}

TEST_CASE("an object that matches its checksum but not its ETag is suspect, not lost") {
  ScrubWorld w;
  metadata::Version version = HealthWorld::version_of("content");
  version.set_etag(std::string(16, 'r'));
  w.put("copy", "content", version);
  const ScrubReport report = w.scrub();
  CHECK(report.suspect_objects() == 1);
  CHECK(report.lost_objects() == 0);
  CHECK(w.lost() == LostByKey{{"copy", Damage::DAMAGE_SUSPECT}});
}

TEST_CASE("a version that contradicts its checksum is known to be wrong for as long as it is listed") {
  ScrubWorld w;
  metadata::Version claimed = HealthWorld::version_of(w.text(100));
  w.put("wrong", w.text(100), claimed);
  claimed.clear_checksum();
  w.put("foreign etag", w.text(100), claimed);
  const metadata::Version wrong = w.object("wrong").version;
  metadata::RecordPosition position;
  const auto follow = [&](std::size_t listed) {
    REQUIRE(w.lost().size() == listed);
    const auto page = w.world.run(w.metadata.records({}, position, 100)).value();
    for (const metadata::Record& record : page.records) follow_lost_record(record, w.store.wrong_versions());
    position = page.next;
  };
  w.scrub();
  follow(2);
  CHECK(w.store.is_known_wrong(wrong));
  CHECK_FALSE(w.store.is_known_wrong(w.object("foreign etag").version));
  metadata::Version sharing = wrong;
  sharing.set_etag(md5_of("the original"));
  CHECK_FALSE(w.store.is_known_wrong(sharing));
  w.remove("wrong");
  follow(1);
  CHECK_FALSE(w.store.is_known_wrong(wrong));
}

}  // namespace gabion::test
