// A user moves files and folders between two synced folders of one computer, there and back, by renaming and by copying.
// GABION_SIM_SEED prints a single run.
#include <catch2/catch_test_macros.hpp>
#include <deque>
#include "common/planted_bugs.h"
#include "tests/sim/sync/sim_client.h"

namespace gabion::sync::sim {
namespace {

class TwoFolders {
 public:
  TwoFolders(std::uint64_t seed, bool trace) : environment_(seed), is_one_disk_(seed % 4 == 0), can_move_(seed % 4 != 1) {
    if (trace) environment_.trace = [](const std::string& line) { fmt::print("{}\n", line); };
    environment_.sizes_repeat = false;
    for (const int side : {0, 1}) {
      disk(side).create(kTop, std::to_string(side), Kind::folder, 0);
      if (can_move_) disk(side).other_disk = &disk(1 - side);
      const std::size_t page_size = seed % 3 == 0 ? 2 : 1000;  // a large move takes many steps for one pass
      const EngineOptions options{std::to_string(side), kDeletesMax, page_size, Flow::both, disk(side).nodes.all.back().id};
      while (!clients_.emplace_back(environment_, disk(side), options).folder.has_inodes || clients_.back().folder.is_coarse)
        clients_.pop_back();
    }
    restart();
  }

  void run() {
    fill();
    for (int round = 0; round < 3; ++round) {
      const bool is_calm = environment_.chance(50);
      const int transfers = disks_[0].transfers + disks_[1].transfers;
      const std::size_t versions = count_versions();
      disks_[0].is_full = disks_[1].is_full = is_calm && environment_.chance(50);
      if (!is_calm)
        environment_.faults = {
            .crash = 4, .crashes = static_cast<int>(environment_.below(4)), .network = environment_.chance(50) ? 20U : 0U};
      keeps_files_live_ = is_calm;
      // Within one disk, a file that moves on while its request is under way is kept twice.
      for (std::size_t moves = is_calm || is_one_disk_ ? 1 : 1 + environment_.below(4); moves > 0; --moves)
        move_something(is_calm);
      if (environment_.chance(30)) restart();
      const Pictures wanted = pictures();
      for (int steps = 0; steps < 100 && !is_at_rest(); ++steps) step();
      settle(is_calm);
      // A request that arrives late may repeat a move that the user has undone.
      require(is_calm ? pictures() == wanted : files_in(pictures()) == files_in(wanted),
              "the folders stay as the user has left them");
      if (!is_calm || !can_move_) continue;
      require(disks_[0].transfers + disks_[1].transfers == transfers, "a move transfers nothing");
      require(count_versions() == versions, "a move keeps the history");
    }
  }

  // Returns whether both files are kept.
  bool move_to_name_that_is_taken_after(int steps) {
    SimFolder &from = clients_[0].folder, &to = clients_[1].folder;
    from.create(kTop, "x", Kind::file, 1);
    settle(true);
    copy(from, from.nodes.all.back(), to, kTop, "x", true);
    from.remove(from.nodes.all.back().number);
    for (; steps > 0; --steps) step();
    disk(1).create(disk(1).nodes.resolve("1")->number, disk(1).nodes.resolve("1/x") != nullptr ? "y" : "x", Kind::file, 2);
    settle(true);
    return to.nodes.picture().size() == 2;
  }

 private:
  static constexpr std::uint64_t kDeletesMax = 2;

  using Pictures = std::array<Picture, 2>;
  Pictures pictures() { return {clients_[0].folder.nodes.picture(), clients_[1].folder.nodes.picture()}; }

  static std::multiset<Token> files_in(const Pictures& pictures) {
    std::multiset<Token> tokens;
    for (const Picture& picture : pictures) {
      for (const auto& [path, leaf] : picture) tokens.insert(leaf.token);
    }
    tokens.erase(0);
    return tokens;
  }

  SimServer& disk(int side) { return disks_[is_one_disk_ ? 0 : side]; }

  void note(const std::string& text) const {
    if (environment_.trace) environment_.trace(text);
  }

  void restart() {
    for (const int side : {0, 1}) clients_[side].join(siblings_, std::to_string(is_one_disk_ ? 0 : side));
  }

  Number any_folder(Nodes& nodes) {
    const Node& node = nodes.all[environment_.below(nodes.all.size())];
    return node.kind == Kind::folder ? node.number : node.parent;
  }

  // Each file gets two versions.
  void fill() {
    SimFolder& folder = clients_[0].folder;
    for (int i = 0; i < 8; ++i) {
      Number parent = any_folder(folder.nodes);
      if (i < 2) {
        folder.create(parent, fmt::format("d{}", i), Kind::folder, 0);
        parent = folder.nodes.all.back().number;
      }
      folder.create(parent, fmt::format("f{}", i), Kind::file, ++tokens_);
    }
    settle(true);
    for (const Node& node : folder.nodes.all) {
      if (node.kind == Kind::file) folder.write(node.number, ++tokens_, Replica::How::in_place);
    }
    settle(true);
  }

  void move_something(bool is_calm) {
    const std::size_t side = environment_.below(2);
    SimFolder &from = clients_[side].folder, &to = clients_[1 - side].folder;
    const Node top = from.nodes.all[environment_.below(from.nodes.all.size())];
    if (top.number == kTop) return;
    const Number parent = any_folder(to.nodes);
    const std::string name = environment_.chance(20) ? top.name + "r" : top.name;
    if (to.nodes.at(parent, name) != nullptr) return;
    const bool renames = environment_.chance(50);
    note(fmt::format("* {} {} from {} to {}/{}", renames ? "rename" : "copy", from.nodes.path(top), side,
                     to.nodes.path(*to.nodes.find(parent)), name));
    copy(from, top, to, parent, name, renames);
    remove_tree(from, top.number);
    if (is_calm && renames && !is_one_disk_ && environment_.chance(50)) {
      for (std::size_t steps = environment_.below(60); steps > 0; --steps) step();
      note("* undo");
      const Node moved = *to.nodes.at(parent, name);
      copy(to, moved, from, top.parent, top.name, true);
      remove_tree(to, moved.number);
    }
    if (is_calm) return;
    if (const Node& last = to.nodes.all.back(); last.kind == Kind::file && environment_.chance(30))
      to.write(last.number, ++tokens_, Replica::How::in_place);
    for (std::size_t steps = environment_.below(25); steps > 0; --steps) step();
  }

  static void remove_tree(SimFolder& folder, Number top) {
    for (Nodes old = folder.nodes; const Node& node : old.all) {
      if (old.is_within(node.number, top)) folder.remove(node.number);
    }
  }

  void copy(SimFolder& from, const Node& node, SimFolder& to, Number parent, const std::string& name, bool renames) {
    require(to.nodes.find(parent) != nullptr, "a new folder stays");
    to.create(parent, name, node.kind, node.token);
    Node& made = to.nodes.all.back();
    const Number number = made.number;
    made.stamp.attributes = node.stamp.attributes;
    if (renames) made.stamp.identity = node.stamp.identity;
    for (std::size_t steps = renames ? 0 : environment_.below(12); steps > 0; --steps) step();
    for (const Node& child : std::vector(from.nodes.all)) {
      if (child.parent == node.number) copy(from, child, to, number, child.name, renames);
    }
  }

  void step() {
    environment_.elapsed += std::chrono::milliseconds(environment_.below(200));
    SimClient& client = clients_[environment_.below(2)];
    if (client.due_at > environment_.now() && !client.is_woken()) return;
    client.step();
    if (!client.is_running()) restart();
    const auto count_files = [](const SimServer& server) {
      return std::ranges::count(server.nodes.all, Kind::file, &Node::kind);
    };
    require(!keeps_files_live_ || count_files(disks_[0]) + count_files(disks_[1]) >= 8,
            "a file is live in one of the disks at all times");
  }

  bool is_at_rest() {
    return std::ranges::all_of(clients_,
                               [](SimClient& each) { return each.engine().phase() == Phase::idle && !each.is_woken(); });
  }

  void settle(bool is_calm) {
    note("== settle");
    environment_.faults = {};
    for (int round = 0;; ++round) {
      for (SimClient& client : clients_) client.deliver_late_requests();
      for (int steps = 0; !is_at_rest(); ++steps) {
        require(steps < 5000, "the folders come to rest");
        step();
      }
      disks_[0].is_full = disks_[1].is_full = false;
      bool agrees = true;
      for (SimClient& client : clients_) {
        const Status status = client.engine().status();
        require(status.withheld.count == 0, "a move withholds nothing");
        require(!is_calm || status.held_on_server.count + status.held_locally.count == 0, "a move needs no approval");
        agrees = agrees && status.agrees();
      }
      // Intents and the guard's counts end.
      environment_.elapsed += std::chrono::hours(agrees ? 2 : 0);
      require(round < 5, "the folders agree with their disks");
      for (SimClient& client : clients_) {
        client.engine().approve_deletes().value();
        client.engine().refresh();
        client.due_at = {};
      }
      if (agrees) break;
    }
    while (!is_at_rest()) step();
  }

  std::size_t count_versions() {
    std::set<std::string> digests;
    for (SimServer& server : disks_) {
      for (const auto& [path, leaf] : server.nodes.picture()) {
        for (const RemoteNode& version : server.history(path)) digests.insert(version.digest);
      }
    }
    return digests.size();
  }

  Environment environment_;
  const bool is_one_disk_, can_move_;
  std::array<SimServer, 2> disks_{SimServer(environment_), SimServer(environment_)};
  Siblings siblings_;
  std::deque<SimClient> clients_;
  Token tokens_ = 0;
  bool keeps_files_live_ = false;
};

// The expectation that the run has broken; empty if none.
std::string run_two_folders(std::uint64_t seed, bool trace = false) {
  try {
    TwoFolders(seed, trace).run();
  } catch (const Violation& violation) {
    return violation.what();
  }
  return {};
}

}  // namespace

TEST_CASE("a move between two synced folders is a move on the server", "[two folders]") {
  const char* const single = std::getenv("GABION_SIM_SEED");
  const std::uint64_t first = single != nullptr ? std::stoull(single) : 0;
  for (std::uint64_t seed = first; seed < first + (single != nullptr ? 1 : 2000); ++seed) {
    INFO("GABION_SIM_SEED=" << seed);
    CHECK(run_two_folders(seed, single != nullptr) == "");
  }
}

TEST_CASE("a colleague's new file is not taken for the one that moves to its name") {
  for (int run = 0; run < 400; ++run) {
    CAPTURE(run);
    CHECK(TwoFolders(run, false).move_to_name_that_is_taken_after(run / 8));
  }
}

TEST_CASE("the two folders notice a deletion that comes before its copy") {
  const PlantedBug bug(Bug::sync_delete_before_copy);
  std::uint64_t seed = 0;
  while (seed < 100 && !run_two_folders(seed).starts_with("a file is live")) ++seed;
  CHECK(seed < 100);
}

}  // namespace gabion::sync::sim
