#include "tests/sim/sync/sync_simulation.h"

#include <fmt/format.h>

#include <deque>

#include "tests/sim/sync/sim_client.h"
#include "tests/sim/sync/sim_users.h"

namespace gabion::sync::sim {
namespace {

using namespace std::chrono_literals;

constexpr int kPhases = 3;
constexpr int kStepsMax = 3000;
constexpr std::uint64_t kGuardedDeletes = 3;

// Actions of SimUsers::act. Each run draws one mix.
constexpr std::array<std::string_view, 6> kMixes = {"ffffdddeeesstxmmmmmrrwou", "ffssssssssmmmmmmww", "ffeeesssswwwwwwrrt",
                                                    "dddmmmmmmmmmmwwwf",        "fffdddrrrmmmeuo",    "ffeeesst"};
// The seed itself chooses this one, so that the other seeds keep their runs.
constexpr std::string_view kBackupMix = "ffbbbbbeemr";
// The seed modulo 8 likewise gives a run a theme.
constexpr std::uint64_t kThemes = 8;
constexpr std::uint64_t kBackupTheme = 7, kOneWayTheme = 6, kSubfolderTheme = 5;
enum class Accident {
  unreadable,
  unmounted,
  lost_state,
  expired_cursor,
  restored_server,
  restored_folder,
  ignored,
  excluded,
  linked,
  recovered_with_loss,
  recovered_to_earlier_time,
  count
};

class World {
 public:
  World(std::uint64_t seed, bool trace, Systems systems)
      : environment_(seed),
        server_(environment_),
        mix_(kMixes.at(environment_.below(kMixes.size()))),
        theme_(seed % kThemes),
        has_windows_(systems == Systems::mixed) {
    server_.is_share = seed % 11 == 10;
    if (theme_ == kBackupTheme) mix_ = kBackupMix;
    if (theme_ == kSubfolderTheme) {
      server_.create(kTop, "a", Kind::folder, 0);
      top_ = server_.nodes.all.back().number;
      may_duplicate_ = true;  // what leaves the subfolder while a client moves it is kept in both places
    }
    if (trace) environment_.trace = [](const std::string& line) { fmt::print("{}\n", line); };

    is_guarded_ = environment_.chance(15);
    for (std::uint64_t i = 0; i <= seed % 3; ++i) {
      const std::size_t page_size = environment_.chance(30) ? 1 + environment_.below(3) : 1000;
      clients_.emplace_back(environment_, server_,
                            EngineOptions{std::string(1, "ABC"[i]), is_guarded_ ? kGuardedDeletes : 100, page_size, Flow::both,
                                          server_.nodes.find(top_)->id});
      clients_.back().folder.is_windows = has_windows_ && i != 1;
      clients_.back().folder.nodes.pictures_executable = server_.nodes.pictures_executable = !has_windows_;
      may_duplicate_ |= !clients_.back().folder.has_inodes;
    }
  }

  void run() {
    // A first sync of one side's files, or of files that are on several sides.
    Replica& first = any_replica();
    for (std::size_t i = environment_.below(7); i > 0; --i) act(environment_.chance(90) ? first : any_replica(), "fffdd");
    if (environment_.chance(30)) choose_faults();
    settle();
    check_agreement();
    const Nodes old_server = server_.nodes;
    const Nodes old_folder = clients_.front().folder.nodes;
    for (int phase = 0; phase < kPhases; ++phase) {
      causes_.clear();
      if (theme_ == kSubfolderTheme) causes_.insert(Hold::moved_away);
      if (server_.is_share) causes_.insert(Hold::vanished);
      choose_faults();
      const std::size_t drawn = environment_.below(100);
      const std::size_t kind = theme_ == kSubfolderTheme ? 99 : drawn;  // the other phases assume a whole disk
      if (theme_ == kOneWayTheme && kind < 10) {
        meet_other_disk();
      } else if (theme_ == kOneWayTheme && kind < 70) {
        sync_one_way(kind % 3 == 0 ? Flow::download : kind % 3 == 1 ? Flow::upload : Flow::both);
      } else if (kind < 15 && phase > 0) {
        have_accident(old_server, old_folder);
      } else if (kind < 50 && is_guarded_ && server_.nodes.all.size() > kGuardedDeletes + 1) {
        delete_everything();
      } else if (kind < 45) {
        change_one_side();
      } else {
        change_all_sides();
        settle();
      }
      check_agreement();
    }
  }

 private:
  void note(std::string_view text) const {
    if (environment_.trace) environment_.trace(std::string(text));
  }

  void show() {
    if (!environment_.trace) return;
    for (std::size_t i = 0; i <= clients_.size(); ++i) {
      std::string line = i == 0 ? "    server:" : fmt::format("    {}:", "ABC"[i - 1]);
      for (const auto& [path, leaf] : (i == 0 ? server_.nodes : clients_[i - 1].folder.nodes).picture()) {
        line +=
            leaf.kind == Kind::file ? fmt::format(" {}={}{}", path, leaf.token, leaf.executable ? "x" : "") : " " + path + "/";
      }
      if (line != std::exchange(shown_[i], line)) note(line);
    }
  }

  Replica& any_replica() {
    const std::size_t side = environment_.below(clients_.size() + 1);
    if (side == 0) return server_;
    return clients_[side - 1].folder;
  }

  void choose_faults() {
    Environment::Faults& faults = environment_.faults = {};
    if (environment_.chance(50)) {
      faults.crash = environment_.chance(50) ? 3 : 12;
      faults.crashes = 1 + static_cast<int>(environment_.below(5));
    }
    if (environment_.chance(35)) faults.network = environment_.chance(50) ? 10 : 30;
    if (environment_.chance(20)) faults.lost_event = 40;
    if (environment_.chance(10)) faults.full = 30;
    if (has_windows_ && environment_.chance(50)) faults.open_file = 30;
  }

  char act(Replica& side, std::string_view actions) {
    const char action = users_.act(side, actions);
    if (action == ' ') return action;
    if (environment_.trace) note(fmt::format("user: {}", action));
    show();
    return action;
  }

  // Steps a client that has a reason to, or else lets the time pass until one has.
  void step() {
    SimClient* next = nullptr;
    const std::size_t start = environment_.below(clients_.size());
    for (std::size_t i = 0; i < clients_.size() && next == nullptr; ++i) {
      SimClient& client = clients_[(start + i) % clients_.size()];
      if (client.due_at <= environment_.now() || client.is_woken()) next = &client;
    }
    if (next == nullptr) {
      next = &*std::ranges::min_element(clients_, {}, &SimClient::due_at);
      environment_.elapsed = next->due_at.time_since_epoch();
    }
    if (environment_.chance(50)) environment_.elapsed += environment_.chance(50) ? 100ms : 800ms;
    if (environment_.chance(5)) next->deliver_late_requests();
    next->step();
    if (server_.was_restored() && !is_other_disk_ && next->is_running() && next->doubts_disk()) next->remove_and_add();
    show();
  }

  bool is_everybody_idle() {
    return std::ranges::all_of(clients_, [](SimClient& client) {
      const Phase phase = client.engine().phase();
      return (phase == Phase::idle || (phase == Phase::stopped && !client.folder.is_mounted)) && !client.is_woken();
    });
  }

  void run_until_idle() {
    for (int steps = 0; !is_everybody_idle(); ++steps) {
      require(steps < kStepsMax, "I12: the clients never come to rest");
      step();
    }
  }

  // With the faults at first, and then without, until every client says that both sides agree.
  void settle() {
    for (int steps = 0; steps < 150 && !is_everybody_idle(); ++steps) step();
    end_faults();
    for (int round = 0;; ++round) {
      run_until_idle();
      bool agrees = true;
      for (SimClient& client : clients_) {
        const Status status = client.engine().status();
        if (status.agrees() && status.withheld.count == 0) continue;
        decide_on_holds(client, status);
        agrees = false;
        if (!status.failures.first.empty())
          note(status.failures.first.front().path + ": " + status.failures.first.front().reason);
        if (round >= 3) client.resolve_namesakes(status, users_.tokens);
        client.engine().approve_deletes().value();
        client.due_at = {};
      }
      if (agrees) return outlive_lost_requests();
      require(round < 50, "I13: an item is never synced");
      environment_.elapsed += 5min;
      for (SimClient& client : clients_) client.step();
    }
  }

  // The user includes only what is listed, and is asked only if this phase has given a cause.
  void decide_on_holds(SimClient& client, const Status& status) {
    for (const Problem& problem : status.withheld.first) {
      note(problem.path + ": " + problem.reason);
      require(causes_.contains(problem.hold), "I17: work waits although it has a place to go");
      client.engine().release(problem.path).value();
    }
  }

  // For an hour, a client takes a change for its own if it has requested the same one and got no response.
  void outlive_lost_requests() {
    for (SimClient& client : clients_) {
      if (client.store.size_of(Queue::changed).items == 0) continue;
      environment_.elapsed += 61min;
      client.engine().refresh();
      run_until_idle();
    }
  }

  void end_faults() {
    note("faults end");
    environment_.faults = {};
    for (SimClient& client : clients_) {
      client.deliver_late_requests();
      client.folder.report_lost_events();
    }
  }

  void change_all_sides() {
    note("== all sides");
    for (std::size_t i = 1 + environment_.below(12); i > 0; --i) {
      act(any_replica(), mix_);
      for (std::size_t steps = environment_.chance(25) ? environment_.below(8) : 0; steps > 0; --steps) step();
    }

    may_duplicate_ |= environment_.faults.lost_event > 0;
    if (environment_.chance(60)) interfere(1 + environment_.below(8), [this] { act(any_replica(), mix_); });
  }

  // Lets users act in the middle of what the clients do.
  void interfere(std::size_t times, std::function<void()> action) {
    environment_.faults.interference = 10;
    environment_.user = [times, action = std::move(action)]() mutable {
      if (times == 0) return;
      --times;
      action();
    };
  }

  std::set<std::string> server_ids() const {
    std::set<std::string> ids;
    for (const Node& node : server_.nodes.all) ids.insert(node.id);
    return ids;
  }

  void change_one_side() {
    note("== one side");
    Replica& side = any_replica();
    const std::string_view actions = environment_.chance(70) ? mix_ : environment_.chance(50) ? "mmw" : "es";
    const bool tracks_moves = environment_.faults.lost_event == 0 && !may_duplicate_;
    // Without inode numbers, a file that has a temporary name during a crash keeps that name.
    if (std::ranges::any_of(clients_, [](const SimClient& client) { return !client.folder.has_inodes; }))
      environment_.faults.crashes = 0;
    const std::set<std::string> ids = server_ids();
    const int transfers = server_.transfers;
    users_.written.clear();
    std::string done;
    for (std::size_t i = 1 + environment_.below(7); i > 0; --i) done.push_back(act(side, actions));
    Picture wanted = side.nodes.picture();
    if (environment_.chance(50)) {
      interfere(1, [&] {
        done.push_back(act(side, actions));
        wanted = side.nodes.picture();
      });
    }
    settle();
    require(server_.nodes.picture() == wanted, "I3: changes on one side arrive exactly");
    if (done.find_first_not_of("est") == std::string::npos) require(server_ids() == ids, "I9: a saved file keeps its history");
    if (done.find_first_not_of("mw") == std::string::npos && tracks_moves) {
      require(server_ids() == ids && server_.transfers == transfers, "I9: a move keeps the node and transfers nothing");
    }
    check_times();
  }

  void check_times() {
    for (const Node& remote : server_.nodes.all) {
      // Of two files with one content, the other may have been merged, which leaves each side its time.
      if (!users_.written.contains(remote.token) || std::ranges::count(server_.nodes.all, remote.token, &Node::token) > 1)
        continue;
      for (SimClient& client : clients_) {
        const Node& local = *client.folder.nodes.resolve(server_.nodes.path(remote));
        const std::int64_t behind = remote.stamp.attributes.mtime_ns - local.stamp.attributes.mtime_ns;
        require(behind >= 0 && behind < (client.folder.is_coarse ? 2'000'000'000 : 1), "I3: modification times travel");
      }
    }
  }

  int deletions() {
    int count = server_.deletions;
    for (const SimClient& client : clients_) count += client.folder.deletions;
    return count;
  }

  void delete_everything() {
    note("== mass deletion");
    const Picture before = server_.nodes.picture();
    const std::set<Token> alive = users_.alive;
    const int deleted = deletions();
    Replica& side = any_replica();
    environment_.faults.lost_event = 0;
    users_.remove_tree(side, kTop);
    for (int steps = 0; steps < 100 && !is_everybody_idle(); ++steps) step();
    end_faults();
    run_until_idle();
    require(deletions() == deleted, "I7: a mass deletion waits for approval");
    if (environment_.chance(50)) {
      settle();
      return require(server_.nodes.picture().empty(), "I7: approved deletions are carried out");
    }
    for (SimClient& client : clients_) client.engine().reject_deletes().value();
    settle();
    users_.alive = alive;
    require(server_.nodes.picture() == before, "I7: rejected deletions are undone");
  }

  void have_accident(const Nodes& old_server, const Nodes& old_folder) {
    const auto accident = static_cast<Accident>(environment_.below(static_cast<std::size_t>(Accident::count)));
    if (environment_.trace) note(fmt::format("== accident {}", static_cast<int>(accident)));
    SimClient& client = clients_.front();
    const Node victim = client.folder.nodes.all[environment_.below(client.folder.nodes.all.size())];
    const Picture before = server_.nodes.picture();
    const int server_deletions = server_.deletions;
    const int local_deletions = client.folder.deletions;
    // Otherwise users go on changing things.
    const bool is_calm = environment_.chance(50);
    const bool is_recovery = accident >= Accident::recovered_with_loss;
    const bool goes_back = accident == Accident::restored_server || accident == Accident::restored_folder || is_recovery;
    may_duplicate_ |= !is_calm || goes_back || accident == Accident::expired_cursor;

    begin_accident(accident, victim, accident == Accident::restored_folder ? old_folder : old_server);
    if (!is_calm) change_all_sides();
    for (std::size_t steps = 5 + environment_.below(60); steps > 0 && !is_everybody_idle(); --steps) step();
    if (is_calm && accident == Accident::excluded && victim.number != kTop) {
      end_faults();
      settle();
      require(!client.folder.nodes.resolve(client.excluded.front()), "I10: an excluded folder leaves the computer");
    }
    end_accident(accident);
    settle();
    if (!is_calm) return;
    if (accident == Accident::recovered_to_earlier_time) {
      require(server_.nodes.picture() == Nodes(old_server).picture(), "I18: what a restore has left out does not come back");
    }
    if (is_recovery) return;
    require(server_.deletions == server_deletions, "I6: what is unknown is not deleted on the server");
    require(client.folder.deletions == local_deletions || accident == Accident::excluded,
            "I6: what is unknown is not deleted here");
    require(goes_back || accident == Accident::expired_cursor || server_.nodes.picture() == before,
            "I6: an accident changes nothing");
  }

  void begin_accident(Accident accident, const Node& victim, const Nodes& snapshot) {
    SimClient& client = clients_.front();
    SimFolder& folder = client.folder;
    if (accident == Accident::unreadable && victim.kind == Kind::folder) folder.unreadable = victim.number;
    if (accident == Accident::unmounted) folder.is_mounted = false;
    if (accident == Accident::restored_server) server_.restore(snapshot);
    if (accident == Accident::recovered_with_loss) server_.recover(snapshot, RestorePoint::Later::lost);
    if (accident == Accident::recovered_to_earlier_time) {
      server_.recover(snapshot, RestorePoint::Later::left_out);
      users_.alive.clear();
    }
    if (accident == Accident::ignored || accident == Accident::excluded) causes_.insert(Hold::moved_away);
    if (accident == Accident::ignored) causes_.insert(Hold::unignored);
    // These leave a client with a node whose fate it cannot know.
    if (accident == Accident::expired_cursor || accident == Accident::recovered_with_loss) causes_.insert(Hold::vanished);
    if (accident == Accident::restored_folder) folder.replace_with_copy(snapshot);
    if (accident == Accident::ignored) client.ignored_name = victim.name;
    if (accident == Accident::excluded && victim.number != kTop) client.excluded = {folder.nodes.path(victim)};
    if (accident == Accident::lost_state) {
      client.kill();
      client.store.lose();
    }
    if (accident == Accident::expired_cursor) {
      for (SimClient& each : clients_) each.kill();
      for (int i = 0; i < 3; ++i) act(server_, "fer");
      server_.trim_feed();
    }
    if (accident == Accident::linked && victim.number != kTop) {
      // The user moves it out of the folder, and leaves a symbolic link.
      const std::set<Token> alive = users_.alive;
      users_.remove_tree(folder, victim.number);
      users_.alive = alive;
      folder.create(victim.parent, victim.name, Kind::other, 0);
      environment_.faults.lost_event = 0;
      folder.report_lost_events();
      run_until_idle();
    }
    client.engine().refresh();
    client.due_at = {};
  }

  void end_accident(Accident accident) {
    note("the accident ends");
    SimClient& client = clients_.front();
    SimFolder& folder = client.folder;
    if (accident == Accident::linked) {
      end_faults();
      run_until_idle();
      while (std::ranges::count(folder.nodes.all, Kind::other, &Node::kind) > 0) {
        folder.remove(std::ranges::find(folder.nodes.all, Kind::other, &Node::kind)->number);
      }
    }
    folder.unreadable = kNone;
    folder.is_mounted = true;
    client.ignored_name.clear();
    client.excluded.clear();
    client.engine().refresh();
    client.due_at = {};
  }

  // The disk's name leads to another disk for a while.
  void meet_other_disk() {
    note("== another disk");
    if (server_.nodes.all.size() == 1) return;
    const Nodes own = server_.nodes;
    Nodes empty;
    empty.all.front().id = kRootId;
    server_.restore(empty);
    is_other_disk_ = may_duplicate_ = true;
    for (int steps = 0; steps < 40; ++steps) step();
    require(server_.nodes.all.size() == 1, "I15: nothing reaches a disk that the user has not given it to");
    server_.restore(own);
    is_other_disk_ = false;
    for (SimClient& client : clients_) client.kill();
    settle();
  }

  // With Flow::both, the first client's user is a reader instead.
  void sync_one_way(Flow flow) {
    if (environment_.trace) note(fmt::format("== one way {}", static_cast<int>(flow)));
    SimClient& client = clients_.front();
    client.restart_with(flow);
    client.is_reader = flow == Flow::both;
    if (client.is_reader) causes_.insert(Hold::forbidden);
    const int requested = client.requested_changes, changes = client.folder.changes;
    may_duplicate_ = true;
    users_.written.clear();
    change_all_sides();
    for (int steps = 0; steps < 150 && !is_everybody_idle(); ++steps) step();
    end_faults();
    for (SimClient& each : clients_) each.engine().refresh();
    if (client.is_reader) {
      run_until_idle();
    } else {
      settle();
    }
    if (flow == Flow::upload) require(client.folder.changes == changes, "I16: an upload-only folder is not changed");
    if (flow == Flow::download) {
      require(client.requested_changes == requested, "I16: a download-only folder changes nothing on the server");
      require(std::ranges::includes(client.folder.nodes.picture(), server_.nodes.picture(), std::less()),
              "I16: a download-only folder has all that the server has");
    }
    client.restart_with(Flow::both);
    client.is_reader = false;
    settle();
  }

  Picture synced_part() {
    Picture picture = server_.nodes.picture();
    if (top_ == kTop) return picture;
    const std::string prefix = server_.nodes.path(*server_.nodes.find(top_)) + "/";
    Picture part;
    for (const auto& [path, leaf] : picture) {
      if (path.starts_with(prefix)) part.emplace(path.substr(prefix.size()), leaf);
    }
    return part;
  }

  void check_agreement() {
    const Picture synced = synced_part();
    for (SimClient& client : clients_) {
      require(client.folder.nodes.picture() == synced, "I12: all sides end up the same");
      require(client.store.size_of(Queue::placing).items == 0, "I12: no intent is left");
    }
    users_.check_versions(may_duplicate_);
  }

  Environment environment_;
  SimServer server_;
  std::deque<SimClient> clients_;
  std::string_view mix_;
  const std::uint64_t theme_;
  const bool has_windows_;
  Number top_ = kTop;  // the folder on the server that the clients sync
  SimUsers users_{environment_, server_, top_, has_windows_};
  std::set<Hold> causes_;
  bool is_guarded_ = false;
  bool is_other_disk_ = false;

  // Without a merge base, inode numbers or events, a file that was moved on two sides is kept in both places.
  bool may_duplicate_ = false;
  std::array<std::string, 4> shown_;
};

}  // namespace

std::string simulate(std::uint64_t seed, bool trace, Systems systems) {
  try {
    World(seed, trace, systems).run();
  } catch (const Violation& violation) {
    return violation.what();
  }
  return {};
}

}  // namespace gabion::sync::sim
