// Power cuts and failed calls at every step of a backup, a prune and a purge, and damage to every file. GABION_SIM_SEEDS runs
// that many random histories, from GABION_SIM_FIRST on.
#include <catch2/catch_test_macros.hpp>

#include <functional>

#include "tests/sim/backup_repository/rig.h"

namespace gabion::test {
namespace {

using Step = std::function<Result<void>(Rig&)>;

Result<void> without_value(const Result<Removed>& removed) { return removed ? Result<void>() : Result<void>(removed.error()); }

// Runs `step` with a power cut at each of its operations, and with a failure of each of its calls. After that and after a
// repetition, `inspect` is told whether the step has reported success.
void sweep(const std::function<void(Rig&)>& prepare, const Step& step, const std::function<void(Rig&, bool)>& inspect) {
  Rig rig(5, false);
  prepare(rig);
  std::map<std::string, std::string> saved;
  for (const std::string& file : rig.disk->files()) saved[file] = MUST(read_file(*rig.disk, file, MiB));
  for (const bool cuts_power : {true, false}) {
    for (std::uint64_t point = 0;; ++point) {
      INFO((cuts_power ? "power cut at " : "failure of call ") << point);
      rig.disk = std::make_shared<sim::SimDisk>(rig.world.rng());
      const auto plain = directory_target(rig.disk, rig.world.executor());
      for (const auto& [file, content] : saved) MUST(rig.world.run(plain->put(file, Bytes::copy_of(content))));
      MUST(rig.reopen());
      if (cuts_power) rig.disk->cut_power_after(point);
      if (!cuts_power) rig.target->failing_call = rig.target->calls + point;
      const bool succeeded = step(rig).has_value();
      const bool was_hit = cuts_power ? !rig.disk->powered() : rig.target->calls > *rig.target->failing_call;
      rig.disk->crash(was_hit ? sim::kCrashes[point % std::size(sim::kCrashes)] : sim::Crash::drop_all);
      MUST(rig.reopen());
      inspect(rig, succeeded);
      if (!was_hit) {
        REQUIRE(succeeded);
        REQUIRE(point > 5);
        break;
      }
      MUST(step(rig));
      inspect(rig, true);
    }
  }
}

void with_history(Rig& rig) {
  rig.change(14);
  rig.must_back_up();
  rig.change(10);
  rig.must_back_up();
}

Contents latest_of(Rig& rig) { return MUST(rig.read(Query())); }

}  // namespace

TEST_CASE("a backup that is interrupted at any step resumes from its cursor, and a commit is durable") {
  const Step back_up = [](Rig& rig) { return rig.world.run(rig.back_up()); };
  const auto inspect = [](Rig& rig, bool succeeded) {
    rig.check();
    if (succeeded) REQUIRE((latest_of(rig) == rig.expected(rig.now())));
  };
  sweep([](Rig& rig) { rig.change(6); }, back_up, inspect);
  const auto prepare = [](Rig& rig) {
    with_history(rig);
    rig.change(5);
  };
  sweep(prepare, back_up, inspect);
}

TEST_CASE("a prune that is interrupted at any step loses no point that is kept") {
  const auto prepare = [](Rig& rig) {
    with_history(rig);
    rig.must_prune("7d");
    rig.wait(2 * kOneDayUs);
    for (const auto& [name, row] : Rig::Rows(rig.rows)) {
      Row removal = row;
      removal.set_removed(true);
      if (name.second % 3 != 0) rig.record(removal);
    }
    rig.must_back_up();
    rig.wait(2 * kOneDayUs);
  };
  Removed most;
  const Step prune = [&](Rig& rig) -> Result<void> {
    TRY(const Removed removed, rig.world.run(prune_bucket(*rig.repository, rig.id, Keep(), Pace())));
    most.files = std::max(most.files, removed.files);
    most.rewritten_packs = std::max(most.rewritten_packs, removed.rewritten_packs);
    return {};
  };
  sweep(prepare, prune, [](Rig& rig, bool) {
    rig.check();
    REQUIRE((latest_of(rig) == rig.expected(rig.now())));
  });
  CHECK(most.files > 0);
  CHECK(most.rewritten_packs > 0);
}

TEST_CASE("a purge that is interrupted at any step harms nothing else, and can be repeated") {
  std::string victim;
  const auto prepare = [&](Rig& rig) {
    rig.change(8);
    rig.must_back_up();
    victim = rig.rows.begin()->first.first;
  };
  const Step of_object = [&](Rig& rig) {
    return without_value(rig.world.run(purge_object(*rig.repository, rig.id, victim, rig.now(), Pace())));
  };
  sweep(prepare, of_object, [&](Rig& rig, bool succeeded) {
    Contents wanted = rig.expected(rig.now());
    const Contents found = latest_of(rig);
    if (succeeded || found != wanted) std::erase_if(wanted, [&](const auto& named) { return named.first.first == victim; });
    REQUIRE((found == wanted));
    REQUIRE(rig.verify_all().damaged == 0);
  });
  const Step of_bucket = [](Rig& rig) { return without_value(rig.world.run(purge_bucket(*rig.repository, rig.id, Pace()))); };
  sweep(prepare, of_bucket, [](Rig& rig, bool succeeded) {
    rig.check();
    if (!succeeded) return;
    for (const char* folder : {"keys/", "tables/", "packs/"}) REQUIRE(rig.files_in(folder).empty());
    REQUIRE(MUST(rig.world.run(rig.repository->bucket(rig.id))).info.bucket().name().empty());
  });
}

TEST_CASE("random histories with crashes, new scans and prunes match the model at random times") {
  const std::uint64_t first = number_from("GABION_SIM_FIRST", 1);
  for (std::uint64_t seed = first; seed < first + number_from("GABION_SIM_SEEDS", 6); ++seed) {
    INFO("seed " << seed);
    Rig rig(seed, seed % 2 == 0);
    for (int round = 0; round < 40; ++round) {
      rig.change(static_cast<int>(rig.dice.below(12)));
      rig.wait(rig.dice.below(2 * kOneDayUs));
      const std::uint64_t kind = rig.dice.below(12);
      const bool crashes = rig.dice.below(4) == 0;
      if (crashes) rig.disk->cut_power_after(rig.dice.below(80));
      const Keep keep = MUST(parse_keep("3d,2w,1m"));
      const bool prunes = kind < 3 && !rig.files_in("heads/").empty();
      const Result<void> done = prunes ? without_value(rig.world.run(prune_bucket(*rig.repository, rig.id, keep, Pace())))
                                       : rig.world.run(rig.back_up(kind == 3));
      if (!crashes) MUST(done);
      rig.disk->crash(sim::kCrashes[rig.dice.below(std::size(sim::kCrashes))]);
      MUST(rig.reopen());
      if (round % 4 == 3) rig.check();
    }
    rig.must_back_up();
    REQUIRE((latest_of(rig) == rig.expected(rig.now())));
  }
}

TEST_CASE("a flipped bit or a missing file is reported, and costs only the objects that are named") {
  Rig rig(8, true);
  rig.change(60);
  rig.must_back_up();
  rig.change(10);
  rig.must_back_up();
  MUST(rig.world.run(rig.repository->put_config(1, "accounts")));
  MUST(rig.world.run(purge_object(*rig.repository, rig.id, "none", 0, Pace())));  // leaves no unused tables
  const Contents wanted = rig.expected(rig.now());
  std::size_t lost_objects = 0;
  for (const std::string& file : rig.disk->files()) {
    const std::string content = MUST(read_file(*rig.disk, file, MiB));
    for (const bool is_missing : {false, true}) {
      INFO(file << (is_missing ? " is missing" : " has a flipped bit"));
      if (is_missing) MUST(rig.disk->remove(file));
      if (!is_missing) REQUIRE(rig.disk->flip_bit(file, rig.dice.below(content.size()), 1));
      MUST(rig.reopen());
      REQUIRE(MUST(rig.world.run(rig.repository->config(std::nullopt))).content == "accounts");
      const Verified verified = rig.verify_all();
      // Packs have bytes that no version needs, and older heads are not needed at all.
      if (file.starts_with("keys/") || file.starts_with("unlock/") || file == "format.copy") REQUIRE(verified.damaged == 1);
      if (file.starts_with("packs/") && is_missing) REQUIRE(verified.damaged > 0);
      Query query;
      query.contents = is_missing;
      const Contents found = MUST(rig.read(query));
      REQUIRE(found.size() == wanted.size());
      for (const auto& [name, text] : found) {
        if (text == wanted.at(name)) continue;
        ++lost_objects;
        REQUIRE(text.starts_with("!" + file));
        REQUIRE(file.starts_with("packs/"));
        const auto names_it = [&](const Damage& damage) { return damage.key == name.first && damage.sequence == name.second; };
        REQUIRE(std::ranges::any_of(verified.damage, names_it));
      }
      MUST(replace_file(*rig.disk, file, content));
    }
  }
  CHECK(lost_objects > 0);
}

TEST_CASE("with both copies of a catalogue file gone, the rest is read, backups go on, and prune deletes nothing") {
  Rig rig(9, false);
  rig.change(30);
  rig.must_back_up();
  const std::vector<std::string> older = rig.files_in("tables/");
  rig.wait(1);
  rig.record(make_row("middle", 1000, 0, 0));
  for (int i = 0; i < 2; ++i) rig.record(rig.rows.begin()->second);  // the next backup repeats the last two changes
  rig.must_back_up();
  std::vector<std::string> middle = rig.files_in("tables/");
  std::erase_if(middle, [&](const std::string& file) { return std::ranges::binary_search(older, file); });
  rig.record(make_row("next", 1001, 0, 0));
  rig.must_back_up();
  MUST(rig.disk->remove(middle.front()));
  CHECK(rig.verify_all().damaged == 1);
  for (std::size_t i = 1; i < middle.size(); ++i) MUST(rig.disk->remove(middle[i]));

  for (int round = 0; round < 12; ++round) {
    rig.record(make_row("new", ++rig.counter, rig.counter, 10));
    rig.must_back_up();
  }
  std::vector<Damage> damage;
  Contents wanted = rig.expected(rig.now());
  wanted.erase({"middle", 1000});
  CHECK((MUST(rig.read(Query(), &damage)) == wanted));
  REQUIRE(damage.size() == 1);
  CHECK(damage[0].problem.find("to \"middle\"") != std::string::npos);

  const std::vector<std::string> before = rig.disk->files();
  for (int day = 0; day < 2; ++day) {
    rig.wait(2 * kOneDayUs);
    CHECK(rig.world.run(prune_bucket(*rig.repository, rig.id, Keep(), Pace())).error().code == Errc::corrupt);
  }
  CHECK(std::ranges::includes(rig.disk->files(), before));
}

TEST_CASE("lost heads are reported, and nothing is written or pruned without them") {
  Rig rig(10, false);
  with_history(rig);
  const std::vector<std::string> heads = rig.files_in("heads/");
  for (const std::string& file : {heads[0], heads[1]}) REQUIRE(rig.disk->flip_bit(file, 20, 0));
  std::vector<Damage> damage;
  CHECK((MUST(rig.read(Query(), &damage)) == rig.expected(rig.points().back().to_us())));
  CHECK(damage.size() == 1);
  CHECK(rig.world.run(prune_bucket(*rig.repository, rig.id, Keep(), Pace())).error().code == Errc::corrupt);
  for (const std::string& file : heads) MUST(rig.disk->remove(file));
  CHECK(rig.verify_all().damaged == 1);
  CHECK(rig.world.run(rig.back_up()).error().code == Errc::corrupt);
  CHECK(rig.read(Query()).error().code == Errc::corrupt);
}

TEST_CASE("of two writers, and a prune beside them, every commit that reports success stays") {
  int conflicts = 0;
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    INFO("seed " << seed);
    Rig rig(seed, false);
    if (seed % 4 != 0) with_history(rig);
    rig.change(3);
    const auto prune = [&]() -> task<Result<void>> {
      co_return without_value(co_await prune_bucket(*rig.repository, rig.id, Keep(), Pace()));
    };
    std::vector<task<Result<void>>> rivals;
    rivals.push_back(rig.back_up());
    rivals.push_back(rig.back_up());
    if (seed % 2 != 0) rivals.push_back(prune());
    const auto outcomes = rig.world.run(gather(std::move(rivals)));
    for (const Result<void>& outcome : outcomes) {
      if (!outcome) REQUIRE(outcome.error().code == Errc::conflict);
      conflicts += outcome ? 0 : 1;
    }
    if (outcomes[0] || outcomes[1]) REQUIRE((latest_of(rig) == rig.expected(rig.now())));
    rig.must_back_up();
    for (int day = 0; day < 2; ++day) {
      rig.wait(2 * kOneDayUs);
      rig.must_prune("30d");
    }
    rig.check();
  }
  CHECK(conflicts > 0);
}

TEST_CASE("a full disk fails the backup cleanly, which goes on when there is room") {
  Rig rig(11, false);
  rig.change(40);
  rig.disk->set_capacity(4000);
  CHECK(rig.world.run(rig.back_up()).error().code == Errc::exhausted);
  CHECK(std::ranges::none_of(rig.disk->files(), [](const std::string& file) { return file.ends_with(".tmp"); }));
  rig.disk->set_capacity(GiB);
  rig.must_back_up();
  rig.check();
}

}  // namespace gabion::test
