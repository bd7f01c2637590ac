// Key rotation and metering read all groups, and must not trust a reading that a merge has overtaken.
#include "gateway/usage/stock.h"
#include "maintenance/keys/rewrap.h"
#include "tests/unit/routed/link_world.h"

namespace gabion::metadata::test {

TEST_CASE("key rotation keeps a version whose manifest was split off and merged back during its scan") {
  LinkWorld w;
  Command late = put(w.bucket, "x", "content");
  *late.mutable_put_object()->mutable_manifest() = w.write("content");
  const auto versions = [&w] { return w.keys.known()->named("default")->versions.size(); };
  REQUIRE(w.world.run(w.keys.rotate(Context(), w.keys.known()->named("default")->id)).has_value());
  Rewrapper rewrapper(w.gateway.metadata(), w.keys, w.world.clock(), {});
  const auto scan = [&] {
    w.world.run_for(std::chrono::hours(1));
    return w.world.run(rewrapper.run_once(Context()));
  };
  REQUIRE(scan().has_value());  // finds the old version unused, so the next scan may destroy it
  REQUIRE(w.commit(late).outcome() == APPLIED);

  w.groups.before_read = [&](ReadRequest read) -> task<void> {
    if (!read.has_manifests() || w.merges != 0) co_return;
    w.groups.split(w.bucket, "m");
    w.trim_all();
  };
  w.groups.after_read = [&](ReadRequest read) -> task<void> {
    if (read.has_manifests() && w.merges == 0) CHECK(w.merge(1, kRootGroup));
    co_return;
  };
  CHECK_FALSE(scan().has_value());
  CHECK(versions() == 2);
  for (int i = 0; i < 3; ++i) REQUIRE(scan().has_value());
  CHECK(versions() == 1);
  CHECK(w.bytes("x") == "content");
}

TEST_CASE("metering rejects a reading that has counted a range in both groups of a merge") {
  LinkWorld w;
  const GroupId source = w.groups.split(w.bucket, "t");  // is read before the target
  const GroupId target = w.groups.split(w.bucket, "m");
  w.trim_all();
  w.put_bytes("x", "content");
  const auto measure = [&w] {
    return w.world.run(gateway::usage::take_stock(w.gateway.metadata(), Context(), w.world.clock().wall()));
  };
  bool has_ended = false;
  SECTION("the merge has ended") { has_ended = true; }
  SECTION("the range table does not show it yet") {}
  w.groups.before_read = [&](ReadRequest read) -> task<void> {
    if (!read.has_usage() || read.group() != target || w.merges != 0) co_return;
    CHECK(w.hand_over(source, target));
    if (has_ended) w.end_merge();
  };
  const auto overtaken = measure();
  REQUIRE_FALSE(overtaken.has_value());
  CHECK(overtaken.error().code == Errc::conflict);

  if (!has_ended) w.end_merge();
  const auto stock = measure().value();
  REQUIRE(stock.buckets_size() == 1);
  CHECK(stock.buckets(0).classes(0).objects() == 1);
}

}  // namespace gabion::metadata::test
