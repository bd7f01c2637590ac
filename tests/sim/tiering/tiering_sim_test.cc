// Tiering under faults. Reads never lie, a STANDARD object never needs the remote, the totals are exact, a recall brings
// everything home, and nothing stays at the remote. GABION_SIM_SEEDS sets the number of random runs.
#include <catch2/catch_test_macros.hpp>
#include <cstdlib>

#include "common/log.h"
#include "gateway/upkeep/transition.h"
#include "tests/sim/tiering/tier_world.h"

namespace gabion::test {
namespace {

using std::chrono::seconds;

class Run : public TierWorld {
 public:
  Run(std::uint64_t seed, std::uint64_t steps) : TierWorld(seed) {
    log::set_level(log::Level::error);
    restart(steps);
  }

  void restart(std::uint64_t steps = UINT64_MAX) {
    leader = std::make_unique<TierNode>(*this, steps);
    leader->lead();
  }
  void pass(Duration time) {
    world.run_for(time);
    if (leader->is_alive()) return;
    has_crashed = true;
    restart();
  }
  void wait_for(const std::function<bool()>& condition) {
    for (int i = 0; i < 1000 && !condition(); ++i) pass(seconds(3));
    const auto totals = world.run(tiering::read_totals(client.metadata(), {})).value();
    for (const auto& [tier, total] : totals) {
      UNSCOPED_INFO(total.bytes() << " bytes at the remote; " << total.problem());
    }
    CAPTURE(remote.blocks(), shards_stored());
    REQUIRE(condition());
  }

  bool commit(const metadata::Command& command) {
    return world.run(client.metadata().commit({}, command)).value().outcome() == metadata::APPLIED;
  }
  metadata::Object find(const std::string& key) {
    return world.run(client.metadata().object({}, bucket, key, metadata::Metadata::With::manifest)).value();
  }
  metadata::Command put_command(const std::string& key, std::size_t size) const {
    metadata::Command command;
    command.mutable_put_object()->set_bucket(bucket);
    command.mutable_put_object()->set_key(key);
    command.mutable_put_object()->mutable_version()->set_size(size);
    return command;
  }

  void upload(const std::string& key, bool appends = false) {
    const std::string content = random_text(world.rng(), 9000 + world.rng().below(70'000));
    metadata::Command command = put_command(key, content.size());
    *command.mutable_put_object()->mutable_manifest() = write(content, content.size()).value().manifest;
    if (appends) command.mutable_put_object()->set_append_at(contents[key].size());
    REQUIRE(commit(command));
    contents[key] = (appends ? contents[key] : "") + content;
  }
  // Also from a source that is in a tier, as by a gateway that looked it up before. A rename keeps the class.
  void copy(const std::string& from, const std::string& to, bool keeps_class) {
    const metadata::Object source = find(from);
    metadata::Command command = put_command(to, source.version.size());
    if (keeps_class) *command.mutable_put_object()->mutable_version() = source.version;
    metadata::Slice& share = *command.mutable_put_object()->mutable_share();
    share.set_manifest(source.version.manifest());
    share.set_length(source.version.size());
    share.set_group(source.group);
    if (commit(command)) contents[to] = contents[from];
  }
  void transition(const std::string& key, std::string_view storage_class) {
    gateway::upkeep::VersionToMove version;
    version.bucket = bucket;
    version.key = key;
    version.sequence = find(key).version.sequence();
    version.storage_class = storage_class;
    const gateway::upkeep::TransitionNeeds needs{client.metadata(), client.store, store.core().work_limit, {}};
    REQUIRE(world.run(move_version(needs, {}, version)).value());
  }
  void restore(const std::string& key) {
    metadata::Command command;
    command.mutable_change_version()->set_bucket(bucket);
    command.mutable_change_version()->set_key(key);
    command.mutable_change_version()->set_restored_until_us(world.clock().wall() + 20'000'000);
    REQUIRE(commit(command) == (find(key).version.tier() != 0));
  }
  void remove(const std::string& key) {
    metadata::Command command;
    command.mutable_delete_object()->set_bucket(bucket);
    command.mutable_delete_object()->set_key(key);
    REQUIRE(commit(command));
    contents.erase(key);
  }

  void check(const std::string& key) {
    const metadata::Object object = find(key);
    if (object.version.tier() == 0) {
      REQUIRE(object.manifest.tier() == 0);
      for (const metadata::Slice& slice : object.manifest.slices()) {
        REQUIRE(world.run(client.store.find_manifest({}, object.group, slice.manifest())).value().tier() == 0);
      }
    }
    // At the leader, which knows of its readers.
    const auto got =
        world.run(read_all(leader->store, object.version.manifest(), object.manifest, 0, object.version.size(), object.group));
    INFO(key << ": " << (got ? "other bytes" : got.error().message));
    const bool may_fail = !leader->is_alive() || (remote.fault_percent != 0 && object.version.tier() != 0);
    REQUIRE((got ? *got == contents[key] : may_fail && got.error().code != Errc::corrupt));
  }
  void check_all() {
    for (const auto& [key, content] : contents) check(key);
  }
  std::uint64_t remote_bytes() {
    std::uint64_t sum = 0;
    const auto totals = world.run(tiering::read_totals(client.metadata(), {})).value();
    for (const auto& [tier, total] : totals) sum += total.bytes();
    return sum;
  }
  void wait_until_empty() {
    wait_for([this] { return remote.blocks() == 0 && world.run(tiering::read_totals(client.metadata(), {})).value().empty(); });
    for (const metadata::Tier& tier : placement.view()->tiers)
      REQUIRE(world.run(client.ledger.check_token({}, tier)).has_value());
    check_all();
  }

  void random_step() {
    Rng& rng = world.rng();
    const std::string key(1, static_cast<char>('a' + rng.below(8))), other(1, static_cast<char>('a' + rng.below(8)));
    switch (contents.contains(key) ? rng.below(12) : 0) {
      case 0: upload(key); break;
      case 1: upload(key, true); break;
      case 2: copy(key, other, false); break;
      case 3: copy(key, other, true); break;
      case 4: restore(key); break;
      case 5: remove(key); break;
      case 6: restart(1 + rng.below(60)); break;
      case 7:
      case 8: check(key); break;
      default: transition(key, kClasses[rng.below(2)]);
    }
    pass(std::chrono::milliseconds(rng.below(3000)));
  }

  TierNode client{*this};
  std::unique_ptr<TierNode> leader;
  std::map<std::string, std::string> contents;
  bool has_crashed = false;
};

TEST_CASE("a crash at any step of a move, restore, erasure or recall loses nothing and leaves nothing") {
  std::uint64_t steps = 1;
  for (bool has_crashed = true; has_crashed; ++steps) {
    INFO("steps: " << steps);
    Run run(1, steps);
    run.upload("a");
    run.upload("b");
    run.upload("b", true);
    for (const char* const key : {"a", "b"}) run.transition(key, "GLACIER_IR");
    const std::uint64_t all = run.contents["a"].size() + run.contents["b"].size();
    run.wait_for([&] { return run.remote_bytes() == all && run.shards_stored() == 0; });
    run.restore("a");
    run.pass(seconds(25));
    run.wait_for([&] { return run.remote_bytes() == all; });
    run.check_all();
    run.remove("a");
    run.set_recalled(true);
    run.wait_until_empty();
    REQUIRE(run.find("b").version.storage_class().empty());
    has_crashed = run.has_crashed;
  }
  CHECK(steps > 100);
}

TEST_CASE("objects survive a faulty remote, crashes, copies and splits") {
  const char* const wanted = std::getenv("GABION_SIM_SEEDS");
  std::uint64_t tiered = 0;
  for (std::uint64_t seed = 1; seed <= parse_u64(wanted == nullptr ? "" : wanted).value_or(12); ++seed) {
    INFO("seed: " << seed);
    Run run(seed, UINT64_MAX);
    run.remote.fault_percent = seed % 3 * 8;
    run.groups.slowest = std::chrono::milliseconds(10);
    for (int step = 0; step < 150; ++step) {
      if (step == 50 && seed % 2 == 0) run.groups.split(run.bucket, "e");
      for (const metadata::GroupId group : step == 60 ? run.groups.all() : std::vector<metadata::GroupId>())
        run.groups.trim(group);
      run.random_step();
    }
    run.remote.fault_percent = 0;
    run.restart();
    run.pass(seconds(400));
    run.check_all();
    tiered += run.remote_bytes();
    if (seed % 4 < 2) run.set_recalled(true);
    while (seed % 4 >= 2 && !run.contents.empty()) run.remove(std::string(run.contents.begin()->first));
    run.wait_until_empty();
  }
  CHECK(tiered != 0);
}

TEST_CASE("a move whose reservation the collector has taken is refused") {
  Run run(1, UINT64_MAX);
  run.upload("a");
  metadata::Command confirm;
  const auto is_move = [&](const metadata::Command& command) {
    if (command.has_replace_blocks()) confirm.mutable_confirm_doomed()->add_manifests(command.replace_blocks().reservation());
    return command.has_replace_blocks();
  };
  run.groups.at(0).before_commit(is_move, [&] {
    CHECK(run.groups.at(0).apply(confirm).confirmed_size() == 1);
    std::erase_if(run.remote.objects, [](const auto& each) { return FaultyRemote::is_block(each.first); });
  });
  run.transition("a", "GLACIER");
  run.wait_for([&] { return run.remote_bytes() != 0; });
  run.check("a");
}

}  // namespace
}  // namespace gabion::test
