// What the random runs do not reach: a server that lies, and what the engine tells the user.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <catch2/matchers/catch_matchers_string.hpp>

#include "common/planted_bugs.h"
#include "tests/sim/sync/sim_client.h"

namespace gabion::sync::sim {
namespace {

using Catch::Matchers::ContainsSubstring;

struct OneClient {
  explicit OneClient(std::uint64_t seed = 1, std::uint64_t deletes_max = 100, std::size_t page_size = 1000)
      : environment(seed), server(environment), client(environment, server, {"laptop", deletes_max, page_size}) {}

  Status sync() { return sync(client); }
  Status sync(SimClient& one) {
    one.step();
    for (int steps = 0; one.engine().phase() != Phase::idle || one.is_woken(); ++steps) {
      REQUIRE(steps < 5000);
      if (!one.is_woken()) environment.elapsed = std::max(environment.elapsed, one.due_at.time_since_epoch());
      one.step();
    }
    return one.engine().status();
  }

  Number local(std::string_view path) { return client.folder.nodes.resolve(path)->number; }

  Environment environment;
  SimServer server;
  SimClient client;
};

}  // namespace

TEST_CASE("a feed with bad names, cycles, orphans and duplicates never leads outside the folder or into an endless loop") {
  const std::vector<std::string> names = {
      "a", "b", "..", ".", "", "a/b", "/etc", ".gabion", std::string("x\0y", 3), "\xFF", std::string(300, 'n')};
  const std::vector<std::string> ids = {"root", "p", "q", "r", "s", "t", ""};
  for (std::uint64_t seed = 0; seed < 1000; ++seed) {
    INFO("seed " << seed);
    OneClient world(seed);
    const auto any = [&](const std::vector<std::string>& texts) { return texts[world.environment.below(texts.size())]; };
    world.client.folder.create(kTop, "mine", Kind::file, 1);
    world.sync();
    for (int i = 0; i < 12; ++i) {
      const Kind kind = world.environment.chance(80) ? Kind::folder : Kind::file;
      const std::string name = world.environment.chance(60) ? names[world.environment.below(2)] : any(names);
      world.server.announce({any(ids), any(ids), name, kind, world.environment.chance(15), std::to_string(i), "c", "", 1, {}});
      if (world.environment.chance(40)) world.sync();
    }
    world.sync();
    REQUIRE(world.client.folder.nodes.resolve("mine") != nullptr);
    REQUIRE(world.client.folder.nodes.resolve(kPrivateFolder) == nullptr);
  }
}

TEST_CASE("a move over a file does not delete that, whenever a colleague's rename overrules it") {
  for (int steps = 0; steps < 30; ++steps) {
    INFO("the rename comes after " << steps << " steps");
    OneClient world;
    REQUIRE(world.client.folder.has_inodes);
    world.server.create(kTop, "draft", Kind::file, 1);
    world.server.create(kTop, "final", Kind::file, 2);
    world.sync();
    world.client.folder.remove(world.local("final"));
    world.client.folder.move(world.local("draft"), kTop, "final");
    for (int i = 0; i < steps; ++i) {
      world.environment.elapsed += std::chrono::milliseconds(60);
      world.client.step();
    }
    if (const Node* draft = world.server.nodes.resolve("draft")) world.server.move(draft->number, kTop, "renamed");
    CHECK(world.sync().agrees());
    CHECK(world.server.nodes.resolve("final") != nullptr);
  }
}

TEST_CASE("deletions that arrive slowly are held once they add up, and time does not release them") {
  OneClient world(1, 3);
  for (int i = 1; i <= 8; ++i) world.client.folder.create(kTop, std::to_string(i), Kind::file, i);
  REQUIRE(world.sync().agrees());
  for (int i = 1; i <= 5; ++i) {
    world.client.folder.remove(world.local(std::to_string(i)));
    CHECK(world.sync().held_on_server.count == static_cast<std::uint64_t>(std::max(i - 3, 0)));
  }
  world.environment.elapsed += std::chrono::hours(24);
  world.client.kill();
  CHECK(world.sync().held_on_server.count == 2);
  CHECK_THAT(world.client.engine().explain("4").state, ContainsSubstring("waits for approval"));

  // The command may come from another process than the next run.
  world.client.kill();
  REQUIRE(world.client.engine().approve_deletes());
  world.client.kill();
  CHECK(world.sync().agrees());
  CHECK(world.server.deletions == 5);
}

TEST_CASE("an approval holds on the person's other computer, for those files and once") {
  OneClient world(1, 3);
  SimClient desktop(world.environment, world.server, {"desktop", 3, 1000});
  for (int i = 1; i <= 16; ++i) world.server.create(kTop, std::to_string(i), Kind::file, i);
  world.sync();
  world.sync(desktop);
  const auto remove_from = [](Replica& side, int first, int last) {
    for (int i = first; i <= last; ++i) side.remove(side.nodes.resolve(std::to_string(i))->number);
  };
  const bool is_deleted_here = GENERATE(true, false);
  remove_from(is_deleted_here ? static_cast<Replica&>(world.client.folder) : world.server, 1, 8);
  CHECK(!world.sync().agrees());
  CHECK(world.sync(desktop).agrees() == is_deleted_here);
  REQUIRE(world.client.engine().approve_deletes());
  CHECK(world.sync().agrees());
  world.environment.elapsed += std::chrono::seconds(15);
  CHECK(world.sync(desktop).agrees());
  CHECK(desktop.folder.deletions == 8);

  while (world.server.nodes.all.size() < 17) world.server.undelete();
  world.sync(desktop);
  const int first = GENERATE(1, 9);
  remove_from(world.server, first, first + 7);
  CHECK(world.sync(desktop).held_locally.count == 8);
}

TEST_CASE("transfers go on during the hourly scan, which finds what no event has reported") {
  OneClient world(1, 100, 4);
  SimFolder& folder = world.client.folder;
  REQUIRE(folder.has_inodes);
  for (int i = 1; i <= 100; ++i) {
    folder.create(kTop, std::to_string(i), Kind::folder, 0);
    folder.create(world.local(std::to_string(i)), "file", Kind::file, i);
  }
  world.sync();
  const bool moves = GENERATE(true, false);
  world.environment.faults.lost_event = 100;
  folder.create(world.local("1"), "unreported", Kind::file, 101);
  if (moves) folder.move(world.local("2/file"), world.local("1"), "moved");
  world.environment.faults = {};
  world.environment.elapsed += std::chrono::minutes(61);
  const int listings = folder.listings;
  world.client.step();
  world.server.create(kTop, "news", Kind::file, 102);
  while (folder.nodes.resolve("news") == nullptr) world.client.step();
  CHECK(folder.listings < listings + 50);
  for (int step = 0; step < 200; ++step) {
    world.environment.elapsed += std::chrono::milliseconds(110);
    world.client.step();
  }
  CHECK(folder.nodes.picture() == world.server.nodes.picture());
  CHECK(world.server.deletions == 0);
}

TEST_CASE("an exclusion follows its folder, also when the client is not running") {
  OneClient world;
  SimServer& server = world.server;
  server.create(kTop, "media", Kind::folder, 0);
  server.create(server.nodes.resolve("media")->number, "videos", Kind::folder, 0);
  const Number videos = server.nodes.resolve("media/videos")->number;
  server.create(videos, "film", Kind::file, 1);
  world.client.excluded = {"media/videos"};
  world.sync();
  world.client.folder.move(world.local("media"), kTop, "archive");
  world.sync();
  CHECK(world.client.excluded == std::vector<std::string>{"archive/videos"});
  world.client.kill();
  server.move(videos, kTop, "films");
  server.create(server.nodes.resolve("archive")->number, "videos", Kind::folder, 0);
  CHECK(world.sync().agrees());
  CHECK(world.client.excluded == std::vector<std::string>{"films"});
  CHECK(world.client.folder.nodes.resolve("archive/videos") != nullptr);
  CHECK(server.transfers == 0);
}

TEST_CASE("a recursive removal that a scan catches halfway is held as a whole") {
  OneClient world(1, 3);
  for (int i = 1; i <= 8; ++i) world.client.folder.create(kTop, std::to_string(i), Kind::file, i);
  REQUIRE(world.sync().agrees());
  for (int i = 1; i <= 8; ++i) {
    world.client.folder.remove(world.local(std::to_string(i)));
    for (int step = 0; step < 4; ++step) {
      world.environment.elapsed += std::chrono::milliseconds(110);
      world.client.step();
    }
  }
  CHECK(world.sync().held_on_server.count == 8);
  CHECK(world.server.deletions == 0);
}

TEST_CASE("a file that has come back survives the late arrival of its deletion") {
  const auto count_lost = [] {
    int lost = 0;
    for (std::uint64_t seed = 0; seed < 40; ++seed) {
      OneClient world(seed);
      const auto run_for_a_second = [&] {
        for (int step = 0; step < 10; ++step) {
          world.environment.elapsed += std::chrono::milliseconds(110);
          world.client.step();
        }
      };
      world.client.folder.create(kTop, "a", Kind::file, 1);
      world.sync();
      world.client.folder.remove(world.local("a"));
      world.environment.faults.network = 100;
      run_for_a_second();
      run_for_a_second();
      world.environment.faults = {};
      world.client.folder.create(kTop, "a", Kind::file, 1);
      run_for_a_second();
      world.client.deliver_late_requests();
      world.sync();
      lost += world.server.nodes.resolve("a") == nullptr ? 1 : 0;
    }
    return lost;
  };
  CHECK(count_lost() == 0);
  const PlantedBug bug(Bug::sync_trust_own_delete);
  CHECK(count_lost() > 0);
}

TEST_CASE("a save that keeps a backup leaves the node and a colleague's edit with the name") {
  OneClient world;
  SimFolder& folder = world.client.folder;
  folder.create(kTop, "plan", Kind::file, 1);
  world.sync();
  const Node node = *world.server.nodes.resolve("plan");
  const auto save = [&](Token token) {
    if (folder.nodes.resolve("plan.bak") != nullptr) folder.remove(world.local("plan.bak"));
    folder.move(world.local("plan"), kTop, "plan.bak");
    folder.create(kTop, "plan", Kind::file, token);
    return world.sync();
  };
  for (const Token token : {2, 3}) {
    CHECK(save(token).agrees());
    CHECK(world.server.nodes.resolve("plan")->id == node.id);
    CHECK(world.server.nodes.resolve("plan")->token == token);
    CHECK(world.server.nodes.resolve("plan.bak")->token == token - 1);
  }
  world.server.write(node.number, 4, Replica::How::in_place);
  CHECK(save(5).conflicts.count == 1);
  CHECK(folder.nodes.resolve("plan")->token == 4);
}

TEST_CASE("a deleted file stays deleted when its folder is made again") {
  OneClient world;
  SimFolder& folder = world.client.folder;
  folder.create(kTop, "docs", Kind::folder, 0);
  folder.create(world.local("docs"), "old", Kind::file, 1);
  world.sync();
  folder.create(world.local("docs"), "new", Kind::file, 2);
  for (const char* path : {"docs/old", "docs"}) world.server.remove(world.server.nodes.resolve(path)->number);
  world.server.create(kTop, "docs", Kind::folder, 0);
  CHECK(world.sync().agrees());
  CHECK(world.server.nodes.resolve("docs/new") != nullptr);
  CHECK(world.server.nodes.resolve("docs/old") == nullptr);
}

TEST_CASE("only many earlier versions of the same files look like an old copy of the folder") {
  const int count = GENERATE(10, 11);
  const bool are_earlier_versions = GENERATE(true, false), approves = GENERATE(true, false);
  CAPTURE(count, are_earlier_versions, approves);
  OneClient world;
  SimFolder& folder = world.client.folder;
  const std::int64_t long_ago = world.environment.wall_ns();
  for (Token token = 1; token <= 12; ++token) folder.create(kTop, std::to_string(token), Kind::file, token);
  for (const Token offset : {100, are_earlier_versions ? 0 : 200}) {
    world.sync();
    world.environment.elapsed += std::chrono::seconds(5);
    for (int i = 1; i <= count; ++i) {
      folder.write(world.local(std::to_string(i)), offset + i, Replica::How::in_place);
      if (offset != 100) folder.set_attributes(world.local(std::to_string(i)), {long_ago, false});
    }
  }
  folder.remove(world.local("12"));
  const bool is_held = are_earlier_versions && count == 11;
  REQUIRE(world.sync().held_on_server.count == (is_held ? 12U : 0U));
  if (!is_held) return;
  CHECK(world.server.nodes.resolve("2")->token == 102);
  REQUIRE((approves ? world.client.engine().approve_deletes() : world.client.engine().reject_deletes()));
  CHECK(world.sync().conflicts.count == 0);
  CHECK(folder.nodes.resolve("2")->token == (approves ? 2 : 102));
  CHECK((folder.nodes.resolve("12") == nullptr) == approves);
  CHECK(folder.nodes.picture() == world.server.nodes.picture());
}

TEST_CASE("a first sync makes no conflict copy of a version in the file's history") {
  OneClient world;
  world.client.folder.create(kTop, "plan", Kind::file, 1);
  world.sync();
  world.server.write(world.server.nodes.resolve("plan")->number, 2, Replica::How::in_place);
  const bool is_edited = GENERATE(false, true);
  if (is_edited) world.client.folder.write(world.local("plan"), 3, Replica::How::in_place);
  world.client.remove_and_add();
  CHECK(world.sync().conflicts.count == (is_edited ? 1U : 0U));
  CHECK(world.client.folder.nodes.resolve("plan")->token == 2);
}

TEST_CASE("after the server was put back, the later text keeps its name unless somebody has edited the file since") {
  OneClient world;
  SimFolder& folder = world.client.folder;
  folder.create(kTop, "left", Kind::file, 1);
  folder.create(kTop, "edited", Kind::file, 2);
  world.sync();
  Nodes snapshot = world.server.nodes;
  world.environment.elapsed += std::chrono::seconds(5);
  folder.write(world.local("left"), 3, Replica::How::in_place);
  folder.write(world.local("edited"), 4, Replica::How::in_place);
  world.sync();
  world.server.restore(snapshot);
  const Node edited = *snapshot.resolve("edited");
  world.server.write(edited.number, 5, Replica::How::in_place);
  world.server.set_attributes(edited.number, edited.stamp.attributes);
  CHECK(world.sync().conflicts.count == 1);
  CHECK(world.server.nodes.resolve("left")->token == 3);
  CHECK(world.server.nodes.resolve("left")->id == snapshot.resolve("left")->id);
  CHECK(world.server.nodes.resolve("edited")->token == 5);
}

TEST_CASE("the status lists conflict copies and what cannot be synced, with the reason") {
  OneClient world;
  world.client.folder.create(kTop, "report.txt", Kind::file, 1);
  world.server.create(kTop, "report.txt", Kind::file, 2);
  world.client.folder.create(kTop, "caf\xE9", Kind::file, 3);
  world.client.folder.create(kTop, "link", Kind::other, 0);
  std::string deep;
  for (char letter = 'a'; letter < 'f'; ++letter) {
    world.client.folder.create(deep.empty() ? kTop : world.local(deep), std::string(250, letter), Kind::folder, 0);
    deep = join_path(deep, std::string(250, letter));
  }
  const Status status = world.sync();
  CHECK(status.agrees());
  REQUIRE(status.conflicts.count == 1);
  CHECK(status.conflicts.first[0].path.starts_with("report (conflict 2027-01-15 "));
  CHECK(status.conflicts.first[0].path.ends_with(" laptop).txt"));
  std::map<std::string, std::string> reasons;
  for (const Problem& problem : status.unsyncable.first) reasons[problem.path] = problem.reason;
  CHECK(reasons.size() == 3);
  CHECK_THAT(reasons["caf\xE9"], ContainsSubstring("UTF-8"));
  CHECK_THAT(reasons["link"], ContainsSubstring("symbolic link"));
  CHECK_THAT(reasons[deep], ContainsSubstring("1,024 bytes"));
  CHECK(world.client.engine().explain("report.txt").state == "It is in sync.");
  CHECK_THAT(world.client.engine().explain("link/below").state, ContainsSubstring("symbolic link"));
}

TEST_CASE("a file that is written all the time is reported, and the rest is synced") {
  OneClient world;
  world.client.folder.create(kTop, "log", Kind::file, 1);
  world.client.folder.create(kTop, "other", Kind::file, 2);
  for (Token token = 3; token < 400; ++token) {
    world.environment.elapsed += std::chrono::milliseconds(50);
    world.client.folder.write(world.local("log"), token, Replica::How::in_place);
    world.client.step();
  }
  const Status status = world.client.engine().status();
  REQUIRE(status.waiting.count == 1);
  CHECK(status.failures.count == 0);
  CHECK(status.waiting.first[0].path == "log");
  CHECK(world.server.nodes.resolve("other") != nullptr);
  world.environment.elapsed += std::chrono::seconds(15);
  CHECK(world.sync().agrees());
  CHECK(world.server.nodes.resolve("log")->token == 399);
}

TEST_CASE("a reader is not asked to approve a deletion") {
  OneClient world(1, 3);
  for (int i = 1; i <= 8; ++i) world.server.create(kTop, std::to_string(i), Kind::file, i);
  world.sync();
  world.client.is_reader = true;
  for (int i = 1; i <= 8; ++i) world.client.folder.remove(world.local(std::to_string(i)));
  CHECK(world.sync().agrees());
  CHECK(world.client.folder.nodes.all.size() == 9);
}

TEST_CASE("a requested sync reports its own outcome, not an earlier failure") {
  OneClient world;
  world.sync();
  world.client.folder.is_mounted = false;
  for (int attempt = 0; attempt < 2; ++attempt) {
    world.client.step();
    REQUIRE(world.client.engine().phase() == Phase::stopped);
    world.client.engine().refresh();
    CHECK(world.client.engine().phase() == Phase::scanning);
  }
  world.client.folder.is_mounted = true;
  CHECK(world.sync().agrees());
}

TEST_CASE("a requested sync waits for a file whose long write has just ended") {
  OneClient world;
  world.client.folder.create(kTop, "video", Kind::file, 1);
  world.sync();
  for (Token token = 2; token < 300; ++token) {
    world.environment.elapsed += std::chrono::milliseconds(50);
    world.client.folder.write(world.local("video"), token, SimFolder::How::in_place);
    world.client.step();
  }
  REQUIRE(world.client.engine().status().waiting.count == 1);
  world.client.engine().refresh();
  CHECK(world.sync().agrees());
}

TEST_CASE("a labelled name is valid whatever its length") {
  std::string name;
  while (name.size() < 248) name += "\xE6\x96\x87";
  const std::string copy = labelled_name(name + ".docx", false, conflict_label(1'800'000'000'000'000, "a/b"));
  CHECK(is_valid_name(copy));
  CHECK(copy.ends_with("\xE6\x96\x87 (conflict 2027-01-15 080000 a_b).docx"));
  CHECK(labelled_name(".profile", false, "x") == ".profile (x)");
  CHECK(labelled_name("a.tar.gz", false, "x") == "a (x).tar.gz");
  CHECK(labelled_name(".tar.gz", false, "x") == ".tar (x).gz");
  CHECK(labelled_name("v1.2", true, "x") == "v1.2 (x)");
}

}  // namespace gabion::sync::sim
