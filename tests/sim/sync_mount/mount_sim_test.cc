// Two on-demand folders and a user of the web application, under random changes, evictions, faults and accidents.
// docs/design/sync-on-demand.md lists the invariants. GABION_MOUNT_SEEDS sets the number of runs, and GABION_SIM_FIRST where they
// begin. GABION_SIM_SEED prints a single run.
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <cstdlib>
#include <deque>

#include "client/sync/names.h"
#include "tests/sim/sync_mount/mount_client.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::sync::sim {
namespace {

using namespace std::chrono_literals;
using mount::Inode;
using mount::Row;
using Use = mount::Volume::Use;
using Rows = std::map<std::string, Row>;  // by path

const mount::Waiter kWaiter;

Token token_of(const Row& row) { return static_cast<Token>(row.size); }
bool is_synced(const std::string& path) { return !path.starts_with(".gabion") && path.find("ignored") == std::string::npos; }

Rows rows_of(MountClient& client) {
  mount::Catalog& catalog = client.process().volume->catalog();
  Rows rows;
  for (const Inode inode : catalog.subtree(*catalog.get(mount::kRootInode))) {
    const Row row = *catalog.get(inode);
    rows.emplace(catalog.path_of(row), row);
  }
  return rows;
}

Picture picture_of(MountClient& client) {
  Picture picture;
  for (const auto& [path, row] : rows_of(client)) {
    if (path.empty() || !is_synced(path)) continue;
    picture.emplace(path,
                    row.is_folder() ? Leaf{Kind::folder, 0, false} : Leaf{Kind::file, token_of(row), (row.mode & S_IXUSR) != 0});
  }
  return picture;
}

// Returns whether the open file could be read.
bool check_bytes(MountClient& client, Inode inode, Token token) {
  std::string bytes(token + 1, '\0');
  const auto count = client.process().user.read(inode, 0, std::as_writable_bytes(std::span(bytes)), &kWaiter);
  require(!count || bytes.substr(0, *count) == bytes_of(token), "M2: a read returns the version that was opened, or fails");
  return count.has_value();
}

bool is_readable(MountClient& client, const Row& row) {
  require(client.process().user.open(row.inode, Use::read).has_value(), "a listed file opens");
  const bool was_read = check_bytes(client, row.inode, token_of(row));
  client.process().user.close(row.inode, Use::read);
  return was_read;
}

class MountWorld {
 public:
  MountWorld(std::uint64_t seed, bool trace) : environment_(seed), erases_early_(seed % 4 == 0), ignores_(seed % 4 == 1) {
    if (trace) environment_.trace = [](const std::string& line) { fmt::print("{}\n", line); };
    environment_.sizes_repeat = false;
    environment_.user = [this] { act_anywhere(); };
    for (const char* name : {"/A", "/B"}) clients_.emplace_back(environment_, server_, contents_, directory_.path() + name);
  }

  void run() {
    for (int i = 0; i < 6; ++i) act_on_server("ffd");
    settle();
    require(contents_.fetches + server_.transfers == 0, "M4: listing fetches nothing");
    for (int phase = 0; phase < 3; ++phase) {
      const Nodes old_server = server_.nodes;
      environment_.faults.network = environment_.chance(40) ? 20 : 0;
      environment_.faults.crash = 5;
      environment_.faults.crashes = static_cast<int>(environment_.below(3));
      if (environment_.chance(25) && !ignores_) {
        change_one_side();
      } else {
        change_all_sides();
        if (environment_.chance(30)) have_accident(old_server);
        settle();
      }
      check_outcome();
    }
  }

 private:
  void note(const std::string& text) const {
    if (environment_.trace) environment_.trace(text);
  }

  Token new_token() { return *alive_.insert(++tokens_).first; }
  std::string any_name() { return {"abcd"[environment_.below(4)]}; }

  void act_anywhere() {
    if (erases_early_ && environment_.chance(20)) contents_.erase_history();
    if (environment_.chance(25)) return act_on_server("fdeemrx");
    act_on_mount(clients_[environment_.below(2)]);
  }

  // f: new file, d: new folder, e: edit, m: move, r: remove, x: chmod and touch.
  void act_on_server(std::string_view actions) {
    Nodes& nodes = server_.nodes;
    const char action = actions[environment_.below(actions.size())];
    const Node node = nodes.all[environment_.below(nodes.all.size())], other = nodes.all[environment_.below(nodes.all.size())];
    const Number folder = other.kind == Kind::folder ? other.number : other.parent;
    const std::string name = any_name();
    const bool is_free = nodes.at(folder, name) == nullptr, is_file = node.kind == Kind::file;
    note(fmt::format("server: {} '{}'={} '{}/{}'", action, nodes.path(node), node.token, nodes.path(*nodes.find(folder)), name));
    if (action == 'f' && is_free) server_.create(folder, name, Kind::file, new_token());
    if (action == 'd' && is_free) server_.create(folder, name, Kind::folder, 0);
    if (action == 'm' && is_free && !nodes.is_within(folder, node.number)) server_.move(node.number, folder, name);
    if (action == 'x' && is_file)
      server_.set_attributes(node.number, {environment_.wall_ns(), !node.stamp.attributes.executable});
    if (action == 'e' || action == 'r') alive_.erase(node.token);
    if (action == 'e' && is_file) server_.write(node.number, new_token(), Replica::How::in_place);
    if (action == 'r' && node.number != kTop && !nodes.has_children(node.number)) server_.remove(node.number);
    contents_.record();
  }

  // Besides those: t: truncate and write, s: save by rename, o: open and keep, c: read and close all, p: pin, v: evict.
  void act_on_mount(MountClient& client) {
    constexpr std::string_view kActions = "ffdetsmmmmrxxoocpvvv";
    const char action = kActions[environment_.below(kActions.size())];
    Rows rows = rows_of(client);
    std::erase_if(rows, [](const auto& each) { return each.first.starts_with(".gabion"); });
    const auto pick = [&] { return *std::next(rows.begin(), static_cast<std::ptrdiff_t>(environment_.below(rows.size()))); };
    const auto [path, row] = pick();
    const auto [other_path, other] = pick();
    const mount::FileSystem::Name from{row.parent, row.name};
    const mount::FileSystem::Name to{other.is_folder() ? other.inode : other.parent,
                                     ignores_ && environment_.chance(25) ? "ignored" : any_name()};
    note(fmt::format("{}: {} '{}'={} at '{}' {} (next {})", client.directory.filename().native(), action, path, row.size,
                     other_path, to.name, tokens_ + 1));
    MountClient::Process& process = client.process();
    if (action == 'f') create(client, to);
    if (action == 'd') std::ignore = process.user.create(to, S_IFDIR | 0755);
    if (action == 'p') process.volume->set_pinned(row, !row.is_pinned);
    if (action == 'v') process.volume->evict_below(rows.at("")).value();
    if (action == 'c') close_all(client);
    if (action == 'm' && !path.empty()) rename(client, from, to);
    if (action == 'r' && !path.empty()) remove_tree(client, row);
    if (row.is_folder()) return;
    if (action == 'e' || action == 't') edit(client, row, action == 't');
    if (action == 's' && create(client, {row.parent, "saving"})) rename(client, {row.parent, "saving"}, from);
    if (action == 'x')
      std::ignore = process.user.change(row.inode, {.permissions = row.mode ^ S_IXUSR, .mtime = {0, UTIME_NOW}}, nullptr);
    if (action == 'o' && process.open_files.emplace(row.inode, token_of(row)).second)
      std::ignore = process.user.open(row.inode, Use::read);
  }

  bool create(MountClient& client, const mount::FileSystem::Name& name) {
    const auto row = client.process().user.create(name, S_IFREG | 0644);
    if (!row) return false;
    edit(client, *row, false);
    client.process().user.close(row->inode, Use::write);
    return true;
  }

  void edit(MountClient& client, const Row& row, bool truncates) {
    MountClient::Process& process = client.process();
    require(process.user.open(row.inode, Use::write).has_value(), "a listed file opens");
    if (truncates)
      require(process.user.change(row.inode, {.size = 0}, nullptr).has_value(), "M4: emptying a file fetches nothing");
    if (process.user.write(row.inode, 0, as_bytes(bytes_of(tokens_ + 1)), &kWaiter)) {
      alive_.erase(token_of(row));
      const Token token = new_token();
      if (process.open_files.contains(row.inode)) process.open_files[row.inode] = token;
    }
    process.user.close(row.inode, Use::write);
  }

  void rename(MountClient& client, const mount::FileSystem::Name& from, const mount::FileSystem::Name& to) {
    mount::FileSystem& user = client.process().user;
    const auto moved = user.look_up(from), replaced = user.look_up(to);
    if (user.rename(from, to, true) && replaced && replaced->inode != moved->inode) alive_.erase(token_of(*replaced));
  }

  void remove_tree(MountClient& client, const Row& row) {
    mount::Catalog& catalog = client.process().volume->catalog();
    for (const Inode child : catalog.children(row.inode)) remove_tree(client, *catalog.get(child));
    alive_.erase(token_of(row));
    const Kind kind = row.is_folder() ? Kind::folder : Kind::file;
    require(client.process().user.remove({row.parent, row.name}, kind).has_value(), "a listed entry can be removed");
  }

  static void close_all(MountClient& client) {
    for (const auto& [inode, token] : std::exchange(client.process().open_files, {})) {
      check_bytes(client, inode, token);
      client.process().user.close(inode, Use::read);
    }
  }

  void step() {
    environment_.elapsed += environment_.chance(50) ? 100ms : 800ms;
    clients_[environment_.below(2)].step();
  }

  void change_all_sides() {
    note("== all sides");
    environment_.faults.interference = 5;
    for (std::size_t i = 5 + environment_.below(20); i > 0; --i) {
      act_anywhere();
      for (std::size_t steps = environment_.chance(30) ? environment_.below(10) : 0; steps > 0; --steps) step();
    }
    environment_.faults.interference = 0;
  }

  void change_one_side() {
    note("== one side");
    for (std::size_t i = 1 + environment_.below(10); i > 0; --i) act_on_mount(clients_.front());
    const Picture wanted = picture_of(clients_.front());
    settle();
    require(server_.nodes.picture() == wanted, "I3: changes on one side arrive exactly");
  }

  void have_accident(const Nodes& old_server) {
    MountClient& client = clients_.front();
    const std::size_t accident = environment_.below(4);
    note(fmt::format("== accident {}", accident));
    // Until a file at an ignored path is fetched, only the catalog knows its content.
    if (ignores_) settle();
    client.kill();
    if (accident == 0) client.store.lose();
    if (accident == 1) std::filesystem::remove(client.directory / "tree.db");
    if (accident == 2) std::filesystem::remove_all(client.directory / "blocks");
    if (accident != 3) return;
    // What a restored server has lost survives if it is pinned.
    settle();
    alive_.clear();
    for (const auto& [path, row] : rows_of(client)) {
      if (row.is_pinned && row.is_local) alive_.insert(token_of(row));
    }
    server_.restore(old_server);
    contents_.erase_history();
  }

  void settle() {
    for (int steps = 0; steps < 20; ++steps) step();
    note("faults end");
    environment_.faults = {};
    for (MountClient& client : clients_) {
      client.process().engine.refresh();
      client.process().pins.retry();
    }
    for (int rounds = 0; !std::ranges::all_of(clients_, &MountClient::agrees); ++rounds) {
      require(rounds < 300, "I12: the clients come to rest");
      environment_.elapsed += 1s;
      for (MountClient& client : clients_) {
        client.step();
        client.process().engine.approve_deletes().value();
        for (const Problem& problem : client.process().engine.status().withheld.first) {
          require(problem.hold == Hold::vanished, "I17: work waits although it has a place to go");
          client.process().engine.release(problem.path).value();
        }
        client.step();
        if (client.process().engine.status().obstacle.code != Errc::conflict) continue;
        client.kill();  // the restored disk has none of its files
        client.store.lose();
      }
    }
  }

  // With the server's history erased and the caches emptied, nothing may depend on either.
  void check_outcome() {
    contents_.erase_history();
    std::set<Token> found;
    for (MountClient& client : clients_) {
      close_all(client);
      client.process().volume->evict_below(rows_of(client).at("")).value();
      Picture picture = picture_of(client), wanted = server_.nodes.picture();
      // A folder with only ignored files stays here.
      std::erase_if(picture, [&](const auto& each) {
        return ignores_ && each.second.kind == Kind::folder && !wanted.contains(each.first);
      });
      require(picture == wanted, "I12: all sides end up the same");
      for (const auto& [path, row] : rows_of(client)) {
        if (row.is_folder()) continue;
        note(fmt::format("  {}={} shelf {}", path, row.size, static_cast<int>(row.shelf())));
        const bool was_read = is_readable(client, row);
        if (was_read) found.insert(token_of(row));
        if (!is_synced(path)) continue;
        require(was_read, "M3: every synced file can be read");
        require(row.shelf() == (row.is_pinned ? mount::Shelf::pinned : mount::Shelf::none), "M5: exactly the pinned files stay");
      }
    }
    for (const Token token : alive_) {
      if (!found.contains(token)) note(fmt::format("{} is lost", token));
      require(found.contains(token), "I1: no version is lost");
    }
    environment_.elapsed += 61min;  // for requests without a response to expire
    settle();
  }

  test::TempDir directory_;
  Environment environment_;
  SimServer server_{environment_};
  SimContents contents_{environment_, server_};
  std::deque<MountClient> clients_;
  const bool erases_early_;  // the server's history, at any moment
  const bool ignores_;       // users move files to ignored paths
  Token tokens_ = 0;
  std::set<Token> alive_;  // written, and neither overwritten nor deleted by a user who had it
};

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}

}  // namespace

TEST_CASE("a lost placeholder does not delete the file that another computer has uploaded again") {
  CHECK_NOTHROW(MountWorld(937, false).run());
}

TEST_CASE("the invariants of files on demand hold in random runs") {
  if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 1);  // where a sync costs nothing
  const bool is_single = std::getenv("GABION_SIM_SEED") != nullptr;
  const std::uint64_t first = from_environment(is_single ? "GABION_SIM_SEED" : "GABION_SIM_FIRST", 0);
  const std::uint64_t count = is_single ? 1 : from_environment("GABION_MOUNT_SEEDS", 300);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    INFO("GABION_SIM_SEED=" << seed);
    CHECK_NOTHROW(MountWorld(seed, is_single).run());
  }
}

}  // namespace gabion::sync::sim
