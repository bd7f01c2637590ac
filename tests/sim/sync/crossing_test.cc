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
  explicit Crossing(Flow flow = Flow::both) {
    REQUIRE(client.folder.has_inodes);
    environment.sizes_repeat = false;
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
    if (gap != Gap::none) world.run_for(std::chrono::seconds(1));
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

TEST_CASE("a new file is uploaded where its user put it, whatever had that name", "[crossing]") {
  const std::string theirs = GENERATE("mv d/f p/f", "mv d/f d/n", "away d/f", "rm d/f", "mv d p/d", "away d/f;away d/g;away d");
  const std::string mine = GENERATE("put d/f", "put s/k;mv s/k d/f");
  CAPTURE(theirs, mine);
  Crossing world;
  world.there(theirs);
  world.sync();
  const std::string filed = Crossing::paths_of(world.server, 1);
  world.here(world.client.folder.nodes.resolve("d") != nullptr ? mine : "mkdir d;" + mine);
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) == "d/f");
  CHECK(Crossing::paths_of(world.server, 1) == filed);
}

TEST_CASE("a scanner's folder that does not download uses a name again", "[crossing]") {
  Crossing world(GENERATE(Flow::upload, Flow::add));
  world.there(GENERATE("mv d/f p/f", "mv d/f d/n", "away d/f"));
  world.sync();
  const std::string filed = Crossing::paths_of(world.server, 1);
  world.here(GENERATE("put d/f", "rm d/f;put d/f"));
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) == "d/f");
  CHECK(Crossing::paths_of(world.server, 1) == filed);
}

TEST_CASE("an edit follows its file, whichever reaches the server first", "[crossing]") {
  using Move = std::pair<std::string, std::string>;
  const Move move =
      GENERATE(Move{"mv d/f d/n", "d/n"}, Move{"mv d/f p/f", "p/f"}, Move{"mv d e", "e/f"}, Move{"mv d p/d", "p/d/f"},
               Move{"mv d e;mkdir d", "e/f"}, Move{"mv d/f t;mv p/h d/f;mv t p/h", "p/h"});
  const std::string save =
      GENERATE("", "put d/f", "rm d/f;put d/f", "mv d/f d/f.bak;put d/f", "put d/f;mv d/f s/f", "put d/f;mv d q");
  CAPTURE(move.first, save);
  Crossing world;
  const Number node = Crossing::number(world.server, "d/f");
  world.here(save.empty() ? move.first : save);
  world.there(save.empty() ? "put d/f" : move.first);
  world.client.kill();
  const Status status = world.sync();
  CHECK(status.agrees());
  CHECK(status.conflicts.count == 0);
  const std::string path = world.server.nodes.path(*world.server.nodes.find(node));
  CHECK(Crossing::paths_of(world.server, save.empty() ? kTheirs : kMine) == path);
  if (!save.starts_with("put d/f;mv")) CHECK(path == move.second);
}

TEST_CASE("renaming a folder keeps nothing from a deletion in it, but filing does", "[crossing]") {
  struct Case {
    std::string deletion, move, kept;
  };
  const Case one =
      GENERATE(Case{"rm d/f", "mv d e", ""}, Case{"rm d/f;rm d/g", "mv d e", ""}, Case{"rm d/f", "mv d/f p/f", "p/f"},
               Case{"rm d/f;rm d/g;rm d", "mv d p/d", "p/d/f"}, Case{"rm d/f;rm d/g;rm d", "mv d e", "e/f"});
  const bool deletes_here = GENERATE(false, true);
  CAPTURE(one.deletion, one.move, deletes_here);
  Crossing world;
  world.here(deletes_here ? one.deletion : one.move);
  world.there(deletes_here ? one.move : one.deletion);
  world.client.kill();
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, 1) == one.kept);
}

TEST_CASE("work applies to a folder that has been in another disk meanwhile, but not to another of its name", "[crossing]") {
  const bool is_back = GENERATE(true, false);
  Crossing world;
  const std::array files{*world.server.nodes.resolve("d/f"), *world.server.nodes.resolve("d/g")};
  world.here(GENERATE("put d/f", "rm d/f;put d/f"));
  world.here("rm d/g;put d/new");
  world.there("away d/f;away d/g;away d;mkdir d");
  for (const Node& file : files) {
    world.run(world.server, "put d/" + file.name, is_back ? file.token : kTheirs);
    if (is_back) world.server.set_attributes(Crossing::number(world.server, "d/" + file.name), file.stamp.attributes);
  }
  world.client.kill();
  CHECK(world.sync().agrees() == is_back);
  CHECK(Crossing::paths_of(world.server, kMine) == (is_back ? "d/f,d/new" : ""));
}

TEST_CASE("withheld work survives saves and restarts, and moving it decides", "[crossing]") {
  Crossing world;
  world.here("put d/f");
  world.there("away d/f;away d/g;away d");
  for (const std::string step : {"", "put d/f", "rm d/f;put d/f", "mv d/f d/f.bak;put d/f", "rm d/f.bak", "mv d/f d/n"}) {
    CAPTURE(step);
    world.here(step);
    world.client.kill();
    const Status status = world.sync();
    REQUIRE(status.withheld.count >= 2);
    CHECK(status.withheld.first.back().hold == Hold::moved_away);
    CHECK(Crossing::paths_of(world.server, kMine) == "");
  }
  const bool moves_folder = GENERATE(false, true);
  world.here(moves_folder ? "mv d p/d" : "mv d/n p/n");
  CHECK(world.sync().agrees());
  CHECK(Crossing::paths_of(world.server, kMine) == (moves_folder ? "p/d/n" : "p/n"));
  CHECK(world.client.folder.nodes.resolve("d") == nullptr);
}

TEST_CASE("a file that a colleague's move takes from its ignore rule stays withheld without the folder's list", "[crossing]") {
  Crossing world;
  world.client.ignored_name = "secret";
  world.here("put d/secret");
  world.sync();
  world.there("mv d p/d");
  while (world.client.folder.nodes.resolve("p/d") == nullptr) world.client.step();
  world.client.ignored_name.clear();
  for (int run = 0; run < 2; ++run) {
    CHECK(world.sync().withheld.count == 1);
    world.client.kill();
  }
  world.here("mv p/d/secret s/secret");
  CHECK(world.sync().withheld.count == 0);
  CHECK(Crossing::paths_of(world.server, kMine) == "s/secret");
}

TEST_CASE("work in a folder whose move fails stays on the computer, whatever the reason", "[crossing]") {
  const std::string obstacle = GENERATE("forbid p/n/d", "forbid p/n", "lock d/g", "away p/h;away p", "away d/f;away d/g;away d");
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
  const std::string obstacle = GENERATE("forbid p/n/f", "forbid p/n", "lock d/f", "away p/h;away p", "away d/f");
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
  const Refusal refusal = GENERATE(Refusal{"p/d", "forbid p/d", "forbid none"}, Refusal{"q", "forbid q", "forbid none"});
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

TEST_CASE("a reader's move is undone", "[crossing]") {
  Crossing world;
  world.client.is_reader = true;
  world.there(GENERATE("", "mv p d/p"));
  world.here(GENERATE("mv d q", "mv d p/d", "mkdir n;mv d n/d"));
  world.client.kill();
  world.sync();
  CHECK(Crossing::paths_of(world.client.folder, 1) == "d/f");
}

}  // namespace gabion::sync::sim
