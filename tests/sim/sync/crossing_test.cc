// A colleague's changes that cross a save by rename or a move, in every combination of a few of each.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include "common/planted_bugs.h"
#include "tests/sim/sync/sim_client.h"

namespace gabion::sync::sim {
namespace {

constexpr Token kMine = 77, kTheirs = 88;

// One computer and a disk, which both begin with d/f, d/g, p/h and s/k.
struct Crossing {
  explicit Crossing(Flow flow = Flow::both, bool is_windows = false) {
    REQUIRE(client.folder.has_inodes);
    environment.sizes_repeat = false;
    client.folder.is_windows = is_windows;
    there("mkdir d;mkdir p;mkdir s");
    for (Token token = 0; const std::string path : {"d/f", "d/g", "p/h", "s/k"}) run(server, "put " + path, ++token);
    sync();
    client.restart_with(flow);
    sync();
  }

  void here(const std::string& commands) { run(client.folder, commands, kMine); }
  void there(const std::string& commands) { run(server, commands, kTheirs); }

  void run(Replica& side, const std::string& commands, Token token) {
    for (const std::string_view command : split(commands, ';')) {
      if (command.empty()) continue;
      const auto words = split(command, ' ');
      const std::string_view verb = words.front(), path = words.back();
      if (verb == "forbid") {
        client.forbidden_path = path;
        continue;
      }
      const std::size_t slash = path.rfind('/');
      const Number parent = slash == std::string_view::npos ? kTop : number(side, path.substr(0, slash));
      const std::string name(path.substr(slash + 1));
      server.moves_away = verb == "away";
      if (verb == "rm" || verb == "away" || (verb == "mv" && side.nodes.resolve(path))) side.remove(number(side, path));
      if (verb == "mv") side.move(number(side, words[1]), parent, name);
      if (verb == "mkdir") side.create(parent, name, Kind::folder, 0);
      if (verb == "lock") server.locked = number(side, path);
      if (verb == "old") side.create(parent, name, Kind::file, 1);  // with the first content of d/f
      if (verb != "put") continue;
      if (side.nodes.resolve(path)) {
        side.write(number(side, path), token, Replica::How::in_place);
      } else {
        side.create(parent, name, Kind::file, token);
      }
    }
  }

  static Number number(Replica& side, std::string_view path) {
    const Node* node = side.nodes.resolve(path);
    if (node == nullptr) throw Violation(fmt::format("{} is not there", path));
    return node->number;
  }

  Status sync() {
    client.step();
    for (int steps = 0; client.engine().phase() != Phase::idle || client.is_woken(); ++steps) {
      require(steps < 5000, "the client comes to rest");
      if (!client.is_woken()) environment.elapsed = std::max(environment.elapsed, client.due_at.time_since_epoch());
      client.step();
    }
    return client.engine().status();
  }

  void run_for(Duration time) {
    for (const Duration end = environment.elapsed + time; environment.elapsed < end; client.step())
      environment.elapsed += std::chrono::milliseconds(100);
  }

  // The paths of the files with that content, without the times of conflict copies.
  static std::string paths_of(Replica& side, Token token) {
    std::string paths;
    for (const auto& [path, leaf] : side.nodes.picture()) {
      if (leaf.token == token) paths += (paths.empty() ? "" : ",") + path.substr(0, path.find(" 20"));
    }
    return paths;
  }

  std::string outcome() {
    std::string text = sync().agrees() ? "agrees" : "disagrees";
    for (const Token token : {1, 2, 3, 4, kMine, kTheirs})
      text += fmt::format(" {}:{}|{}", token, paths_of(client.folder, token), paths_of(server, token));
    return text;
  }

  Environment environment{1};
  SimServer server{environment};
  SimClient client{environment, server, {"laptop", 100, 1000}};
};

}  // namespace

TEST_CASE("a sync in the middle of a save by rename does not change its outcome", "[crossing]") {
  const std::string theirs =
      GENERATE("put d/f", "rm d/f", "away d/f", "rm d/f;put d/f", "rm d/f;mkdir d/f", "mv d/f d/n", "mv d/f p/f",
               "mv d/f p/f;put p/f", "mv d/f p/f;put d/f", "mv d/f p/f;rm p/f", "put p/h;away d/f", "mv p/h d/f;put d/f",
               "mv d/f t;mv p/h d/f;mv t p/h", "mv d/f t;mv d/g d/f;mv t d/g", "mv d e", "mv d p/d", "mv d p/d;mkdir d;put d/f",
               "rm d/f;rm d/g;rm d", "away d/f;away d/g;away d");
  using Steps = std::pair<std::string, std::string>;
  const Steps save = GENERATE(Steps{"mv d/f d/f~", "put d/f;rm d/f~"}, Steps{"mv d/f d/f~", "put d/f"},
                              Steps{"mv d/f d/f.bak", "put d/f;rm d/f.bak"}, Steps{"mv d/f d/f.bak", "put d/f"},
                              Steps{"put d/n.tmp;mv d/f d/A1B2C3D4", "mv d/n.tmp d/f;rm d/A1B2C3D4"},
                              Steps{"rm d/f;put d/f;mv d/f d/o.tmp", "put d/f;rm d/o.tmp"}, Steps{"mv d/f d/f~", "mv d/f~ d/f"});
  const Flow flow = GENERATE(Flow::both, Flow::upload, Flow::download);
  enum class Gap { none, running, restarted };
  const auto outcome = [&](Gap gap) {
    Crossing world(flow);
    world.client.ignored_name = "f~";
    world.here(save.first);
    if (gap == Gap::running) world.run_for(std::chrono::seconds(3));
    world.there(theirs);
    if (gap != Gap::running) world.client.kill();
    if (gap != Gap::none) {
      CHECK(!world.sync().agrees());
      world.environment.elapsed += std::chrono::minutes(4);
      world.sync();
    }
    if (gap != Gap::running) world.client.kill();
    world.here(save.second);
    return world.outcome();
  };
  CAPTURE(theirs, save.first, save.second, flow);
  const std::string expected = outcome(Gap::none);
  CHECK(outcome(Gap::running) == expected);
  CHECK(outcome(Gap::restarted) == expected);
}

TEST_CASE("a save that takes seconds keeps its node, and other files are synced meanwhile", "[crossing]") {
  Crossing world;
  const Number node = Crossing::number(world.server, "d/f");
  world.here("mv d/f d/f.bak;put d/g");
  world.run_for(std::chrono::seconds(4));
  CHECK(Crossing::paths_of(world.server, kMine) == "d/g");
  world.here("put d/f;rm d/f.bak");
  CHECK(world.sync().agrees());
  CHECK(Crossing::number(world.server, "d/f") == node);
}

TEST_CASE("the name of an open save stays vacant until the save, the user or the time ends it", "[crossing]") {
  const bool is_rename_synced = GENERATE(false, true);
  const std::string end = GENERATE("save", "include", "time");
  CAPTURE(is_rename_synced, end);
  Crossing world;
  world.here("mv d/f d/f.bak");
  if (is_rename_synced) {
    CHECK(world.sync().agrees());
    CHECK(Crossing::paths_of(world.server, 1) == "d/f.bak");
  }
  world.there("put d/f");
  world.client.kill();
  const Status status = world.sync();
  REQUIRE(status.failures.count == 1);
  CHECK(world.client.folder.nodes.resolve("d/f") == nullptr);
  if (end == "save") world.here("put d/f");
  if (end == "include") CHECK(world.client.engine().release(status.failures.first[0].path).value());
  if (end == "time") world.environment.elapsed += std::chrono::minutes(5);
  if (GENERATE(false, true)) world.client.kill();
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.client.folder, kTheirs) == "d/f");
  CHECK(Crossing::paths_of(world.server, 1) == "d/f.bak");
  CHECK(Crossing::paths_of(world.server, kMine) == (end == "save" ? "d/f (conflict" : ""));
}

TEST_CASE("a save that was taken for a rename is withheld if its file leaves", "[crossing]") {
  const std::string backup = GENERATE("d/f.bak", "d/f~");
  // A move by a computer that has not seen the rename arrives as a new file.
  const std::string theirs =
      GENERATE("old p/f", "old p/n", "put p/f", "mv d p/d", "mv d/f.bak p/n", "away d/f.bak", "put p/other", "old d/other");
  if (backup == "d/f~" && theirs.find(".bak") != std::string::npos) return;  // the server lacks an ignored backup
  const int minutes = GENERATE(0, 6, 600);
  const bool syncs_between = GENERATE(false, true);
  CAPTURE(backup, theirs, minutes, syncs_between);
  Crossing world;
  world.client.ignored_name = "f~";
  world.here("mv d/f " + backup);
  CHECK(world.sync().agrees());
  world.environment.elapsed += std::chrono::minutes(minutes);
  world.sync();
  world.there(theirs);
  if (syncs_between) world.sync();
  world.client.kill();
  world.here(world.client.folder.nodes.resolve("d") != nullptr ? "put d/f" : "mkdir d;put d/f");
  std::string expected = theirs.ends_with("other") ? "d/f" : "";
  if (theirs == "mv d p/d" && !syncs_between) expected = "p/d/f";
  CHECK(world.sync().agrees() == !expected.empty());
  CHECK(Crossing::paths_of(world.server, kMine) == expected);
  REQUIRE(world.client.engine().release("d/f"));
  CHECK(world.sync().agrees());
}

TEST_CASE("ending the wait for a save does not bring back a file that has left", "[crossing]") {
  Crossing world;
  world.here("mv d/f d/f.bak");
  world.there("away d/f");
  world.client.kill();
  CHECK(!world.sync().agrees());
  CHECK(world.client.engine().release("d/f").value());
  CHECK(std::ranges::count(world.sync().failures.first, "d/f.bak", &Problem::path) == 1);
  CHECK(Crossing::paths_of(world.server, 1) == "");
  world.here("put d/f");
  world.sync();
  CHECK(Crossing::paths_of(world.server, kMine) == "");
}

TEST_CASE("work in a folder whose move fails stays on the computer, whatever the reason", "[crossing]") {
  const std::string obstacle = GENERATE("mv p d/p", "mv p d/p;mv d s/d", "mv s d/s;mv p d/s/p", "mv d s/d", "mv d e",
                                        "forbid p/n/d", "forbid p/n", "lock d/g", "away p/h;away p", "away d/f;away d/g;away d");
  const std::string work = GENERATE("put p/n/d/f", "put p/n/d/new", "mkdir p/n/d/sub;put p/n/d/sub/new");
  CAPTURE(obstacle, work);
  Crossing world;
  world.there(obstacle);
  world.here("mkdir p/n;mv d p/n/d;" + work);
  for (int run = 0; run < 2; ++run) {
    world.client.kill();
    CHECK(!world.sync().agrees());
    CHECK(Crossing::paths_of(world.server, kMine) == "");
    CHECK(std::ranges::count(world.server.nodes.all, "sub", &Node::name) == 0);
    CHECK(Crossing::paths_of(world.client.folder, kMine).starts_with("p/n/d/"));
  }
  world.server.locked = kNone;
  world.client.forbidden_path.clear();
  REQUIRE(world.client.engine().release("p"));
  world.client.kill();
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) != "");
  if (obstacle.starts_with("forbid")) CHECK(Crossing::paths_of(world.server, kMine).starts_with("p/n/d/"));
}

TEST_CASE("the edit of a file whose move fails reaches no other place", "[crossing]") {
  const std::string obstacle =
      GENERATE("mv d/f s/f", "mv d/f d/e", "forbid p/n/f", "forbid p/n", "lock d/f", "away p/h;away p", "away d/f", "put d/f");
  CAPTURE(obstacle);
  Crossing world;
  world.there(obstacle);
  world.here("mkdir p/n;mv d/f p/n/f;put p/n/f");
  world.client.kill();
  const bool agrees = world.sync().agrees();
  CHECK(Crossing::paths_of(world.server, kMine) == (agrees ? "p/n/f" : ""));
  CHECK(Crossing::paths_of(world.client.folder, kMine) == "p/n/f");
}

TEST_CASE("a refused move waits with all later work until it can be made, or is replaced by another", "[crossing]") {
  struct Refusal {
    std::string target, obstacle, removal;
  };
  const Refusal refusal = GENERATE(Refusal{"p/d", "mv p d/p", "mv d/p p"}, Refusal{"p/d", "forbid p/d", "forbid none"},
                                   Refusal{"q", "forbid q", "forbid none"});
  const std::string work = GENERATE("put {0}/f", "put {0}/new", "mv {0}/f {0}/f~;put {0}/f;rm {0}/f~", "mv s/k {0}/k;put {0}/k",
                                    "mv {0}/f {0}/n;put {0}/f");
  const std::string end = GENERATE_COPY(refusal.target, std::string("d"), std::string("s/d"));
  CAPTURE(refusal.obstacle, work, end);
  Crossing world;
  world.there(refusal.obstacle);
  const Picture before = world.server.nodes.picture();
  world.here("mv d " + refusal.target);
  world.client.kill();
  REQUIRE(std::ranges::count(world.sync().failures.first, refusal.target, &Problem::path) == 1);
  const bool syncs_each_step = GENERATE(false, true);
  for (const std::string_view step : split(work, ';')) {
    world.here(fmt::format(fmt::runtime(step), refusal.target));
    if (syncs_each_step) world.sync();
  }
  const std::string written = Crossing::paths_of(world.client.folder, kMine);
  CHECK(!world.sync().agrees());
  CHECK(world.server.nodes.picture() == before);
  if (end == refusal.target) {
    world.there(refusal.removal);
  } else {
    world.here(fmt::format("mv {} {}", refusal.target, end));
  }
  world.environment.elapsed += std::chrono::minutes(5);
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) == end + written.substr(refusal.target.size()));
  CHECK(world.client.folder.nodes.picture() == world.server.nodes.picture());
}

TEST_CASE("work in a moved folder does not follow a part that a colleague has taken out", "[crossing]") {
  const std::string work = GENERATE("put p/d/f", "put p/d/s/k", "put p/d/s/new", "rm p/d/s/k;put p/d/s/k");
  CAPTURE(work);
  Crossing world;
  world.there("mv s d/s");
  world.sync();
  world.there(GENERATE("", "forbid p/d"));
  world.there("mv d/f f;mv d/s s");
  world.there(GENERATE("", "mv d/g g;rm d"));
  world.here("mv d p/d;" + work);
  for (int run = 0; run < 2; ++run) {
    world.client.kill();
    CHECK(!world.sync().agrees());
    CHECK(Crossing::paths_of(world.server, kMine) == "");
    CHECK(Crossing::paths_of(world.client.folder, kMine).starts_with("p/d/"));
    world.there("forbid none");
  }
  CHECK(world.client.engine().release("p/d").value());
  CHECK(world.sync().agrees());
}

TEST_CASE("a save is withheld also if its temporary file was synced", "[crossing]") {
  const std::string temporary = GENERATE("d/x.tmp", "d/sed1234", "s/f");
  const bool is_written_again = GENERATE(false, true), is_deleted = GENERATE(false, true);
  const std::string theirs = GENERATE("mv d/f p/f", "away d/f");
  const bool syncs_between = GENERATE(false, true);
  CAPTURE(temporary, is_written_again, is_deleted, theirs, syncs_between);
  Crossing world;
  world.there("put " + temporary);
  world.sync();
  world.there(theirs);
  world.here("mv d/f d/f.bak");
  world.client.kill();
  if (syncs_between) world.sync();
  if (is_deleted) world.there("rm " + temporary);
  if (is_written_again) world.here("put " + temporary);
  world.here(fmt::format("mv {} d/f;rm d/f.bak", temporary));
  world.client.kill();
  for (const std::string step : {"", "put d/next", "mv d/next d/f", "rm d/f;put d/f"}) {
    world.here(step);
    CHECK(!world.sync().agrees());
    CHECK(world.server.nodes.resolve("d/f") == nullptr);
    CHECK(world.client.folder.nodes.resolve("d/f") != nullptr);
    if (step.empty()) CHECK(Crossing::paths_of(world.server, kMine) == "");
    world.environment.elapsed += std::chrono::hours(25);
  }
  CHECK(world.client.engine().release("d/f").value());
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) == "d/f");
}

TEST_CASE("a slow save is an edit if its first step was a forbidden deletion", "[crossing]") {
  Crossing world;
  world.client.ignored_name = "f~";
  world.here("forbid d/f;mv d/f d/f~");
  CHECK(!world.sync().agrees());
  world.here("forbid none;put d/f;rm d/f~");
  world.client.kill();
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) == "d/f");
}

TEST_CASE("a reader's move is undone", "[crossing]") {
  Crossing world;
  world.client.is_reader = true;
  world.there(GENERATE("", "mv p d/p"));
  world.here(GENERATE("mv d q", "mv d p/d", "mkdir n;mv d n/d"));
  world.client.kill();
  world.sync();
  CHECK(Crossing::paths_of(world.client.folder, 1) == "d/f");
}

TEST_CASE("a save keeps its name while its folder waits after two moves", "[crossing]") {
  const std::string target = GENERATE("p/d", "q");
  Crossing world;
  world.there(GENERATE("mv d s/d", "mv d e"));
  world.here(fmt::format("mv d {0};mv {0}/f {0}/f~;put {0}/f;rm {0}/f~", target));
  world.client.kill();
  CHECK(!world.sync().agrees());
  CHECK(Crossing::paths_of(world.client.folder, kMine) == target + "/f");
  CHECK(Crossing::paths_of(world.server, kMine) == "");
}

TEST_CASE("a folder with held work is not parked for a name that differs in case", "[crossing]") {
  const auto places_of_work = [] {
    Crossing world(Flow::both, true);
    world.there("mv d s/d;put p/D");
    world.here("mv d p/d;put p/d/f");
    world.client.kill();
    const bool is_listed = std::ranges::count(world.sync().failures.first, "p/D", &Problem::path) == 1;
    return fmt::format("{}|{}|{}", Crossing::paths_of(world.client.folder, kMine), Crossing::paths_of(world.server, kMine),
                       is_listed);
  };
  CHECK(places_of_work() == "p/d/f||true");
  const PlantedBug bug(Bug::sync_move_takes_edit);
  CHECK(places_of_work() == "s/d/f|s/d/f|false");
}

TEST_CASE("a swap leaves a colleague's edit its name", "[crossing]") {
  const std::string edited = GENERATE("d/f", "p/h");
  Crossing world;
  world.there("put " + edited);
  world.here("mv d/f t;mv p/h d/f;mv t p/h");
  world.client.kill();
  CHECK(world.sync().conflicts.count == 1);
  CHECK(Crossing::paths_of(world.server, kTheirs) == edited);
}

}  // namespace gabion::sync::sim
