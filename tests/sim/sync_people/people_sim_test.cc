// People work on one disk at once, through every kind of synced folder, the browser, WebDAV with locks and S3, in a tree that is
// five folders deep. expectations.h judges the outcome. The clients are real, and the server is a model.
// GABION_PEOPLE_SEEDS sets the number of runs, and GABION_SIM_FIRST where they begin. GABION_SIM_SEED prints a single run.
#include <unistd.h>

#include <catch2/catch_test_macros.hpp>
#include <cstdlib>
#include <deque>

#include "common/planted_bugs.h"
#include "tests/sim/sync_people/desks.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::sync::sim {
namespace {

using namespace std::chrono_literals;

enum class Role { plain, subfolder, upload_only, add_only, download_only, reader, on_demand, browser, webdav, s3 };
constexpr std::array kRoleNames = {"plain",  "subfolder", "upload-only", "add-only", "download-only",
                                   "reader", "on-demand", "browser",     "WebDAV",   "S3"};
constexpr const char* kSubfolder = "d0";
constexpr const char* kHidden = ".DS_Store";

// f: new file, d: new folder, e: edit, m: move, n: rename, r: remove, c: remove a folder's contents, p: load the page,
// l: lock and open a file, or save and unlock it, s: store the same bytes again, u: delete a file and use its name again,
// v: use a name that has become vacant, a: move to another disk.
std::string_view habits_of(Role role) {
  if (role == Role::add_only) return "ffder";
  if (role == Role::browser) return "pppfemmnrrc";
  if (role == Role::webdav) return "llllmmra";
  return role == Role::s3 ? "ssssfer" : "fdeemmmmnrrcuuvv";
}

enum class Locks { bind_everybody, bind_only_webdav };

class Office {
 public:
  Office(std::uint64_t seed, bool trace, Locks locks) : environment_(seed), locks_(locks) {
    if (trace) environment_.trace = [](const std::string& line) { fmt::print("{}\n", line); };
    environment_.sizes_repeat = false;
    server_.keeps_versions = true;
    fill_disk();
    people_ = {{Role::browser, browser_}, {Role::webdav, protocols_}, {Role::s3, protocols_}};
    add_computer(Role::plain);
    add_computer(static_cast<Role>(seed % 7));
    if (environment_.chance(40)) add_computer(static_cast<Role>(environment_.below(6)));
  }

  void run() {
    settle();
    browser_->reload();
    observe();
    for (const Person& person : people_) {
      if (person.role == Role::upload_only) person.computer->restart_with(Flow::upload);
      if (person.role == Role::add_only) person.computer->restart_with(Flow::add);
      if (person.role == Role::download_only) person.computer->restart_with(Flow::download);
    }
    work();
    settle();
    // A reader who becomes an editor.
    for (SimClient& computer : computers_) {
      if (std::exchange(computer.is_reader, false)) computer.kill();
    }
    settle();
    const Picture disk = visible(*protocols_);
    for (const auto& [path, leaf] : disk) note(fmt::format("  {}={}", path, leaf.token));
    for (const Person& person : people_) accept_kept_files(person);
    expected_.check(disk);
    for (const Person& person : people_) {
      if (person.role == Role::plain || person.role == Role::on_demand) require(sees_disk(person, disk), "all see the same");
      if (person.role != Role::reader && person.role != Role::download_only) continue;
      if (without_kept(person) != visible(*person.desk)) continue;  // a move into such a folder is listed instead
      require(std::ranges::includes(visible(*person.desk), disk, std::less()), "a reader's changes are undone");
    }
  }

 private:
  struct Person {
    Role role;
    std::shared_ptr<Desk> desk;
    SimClient* computer = nullptr;
  };
  static constexpr std::size_t kOnServer = 3;  // the first people

  void note(const std::string& text) const {
    if (environment_.trace) environment_.trace(text);
  }

  static Picture visible(Desk& desk) {
    Picture picture = desk.view();
    std::erase_if(picture, [](const auto& each) { return each.first.ends_with(kHidden); });
    return picture;
  }

  void observe() { expected_.observe(visible(*protocols_)); }

  std::vector<Problem> holds_of(const Person& person) {
    if (person.computer == nullptr && person.role != Role::on_demand) return {};
    return engine_of(person).status().withheld.first;
  }
  Engine& engine_of(const Person& person) {
    return person.computer != nullptr ? person.computer->engine() : mount_->process().engine;
  }

  // The person's view without what their computer says it keeps back after a move to another disk.
  Picture without_kept(const Person& person) {
    Picture picture = visible(*person.desk);
    for (const Problem& problem : holds_of(person)) {
      if (problem.hold != Hold::moved_away) continue;
      const std::string top = join_path(person.role == Role::subfolder ? kSubfolder : "", problem.path);
      std::erase_if(picture, [&](const auto& each) { return is_at_or_below(each.first, top); });
    }
    return picture;
  }

  // A move into a folder that is kept back waits too, so the disk may have more.
  bool sees_disk(const Person& person, const Picture& disk) {
    const Picture rest = without_kept(person);
    return rest == visible(*person.desk) ? rest == disk : std::ranges::includes(disk, rest, std::less());
  }

  void accept_kept_files(const Person& person) {
    for (const Problem& problem : holds_of(person)) {
      const bool may_have_left = has_moved_away_ || person.role == Role::subfolder;
      require(problem.hold == Hold::forbidden ? person.role == Role::reader : problem.hold == Hold::moved_away && may_have_left,
              "P8: work is withheld without a cause");
    }
    const Picture rest = without_kept(person);
    for (const auto& [path, leaf] : visible(*person.desk)) {
      if (!rest.contains(path)) expected_.kept_back(leaf.token);
    }
  }

  void fill_disk() {
    std::vector<std::string> folders{kSubfolder};
    for (int i = 1; i < 8; ++i) {
      const std::string parent = i < 5 ? folders.back() : i == 5 ? "" : folders[environment_.below(folders.size())];
      folders.push_back(join_path(parent, fmt::format("d{}", ++tokens_)));
    }
    for (const std::string& folder : folders) {
      protocols_->write(folder, Kind::folder, 0);
      if (environment_.chance(15)) protocols_->write(join_path(folder, kHidden), Kind::file, ++tokens_);
      if (environment_.chance(30)) continue;
      expected_.exists(++tokens_);
      protocols_->write(fmt::format("{}/f{}", folder, tokens_), Kind::file, tokens_);
    }
  }

  void add_computer(Role role) {
    if (role == Role::on_demand) {
      mount_.emplace(environment_, server_, contents_, directory_.emplace().path() + "/on-demand");
      return people_.push_back({role, std::make_shared<MountDesk>(*mount_)});
    }
    const std::string top = role == Role::subfolder ? kSubfolder : "";
    const EngineOptions options{std::to_string(people_.size()), 100, environment_.chance(30) ? 2U : 1000U, Flow::both,
                                server_.nodes.resolve(top)->id};
    // Without inode numbers there are no moves.
    while (!computers_.emplace_back(environment_, server_, options).folder.has_inodes) computers_.pop_back();
    computers_.back().is_reader = role == Role::reader;
    people_.push_back({role, std::make_shared<FolderDesk>(computers_.back().folder, top), &computers_.back()});
  }

  void work() {
    note("== work");
    environment_.faults.network = environment_.chance(25) ? 20 : 0;
    environment_.faults.crash = 5;
    environment_.faults.crashes = environment_.chance(25) ? 3 : 0;
    environment_.faults.interference = environment_.chance(50) ? 3 : 0;
    environment_.user = [this] { act(environment_.below(kOnServer)); };
    for (std::size_t i = 2 + environment_.below(10); i > 0; --i) {
      act(environment_.chance(35) ? environment_.below(kOnServer) : kOnServer + environment_.below(people_.size() - kOnServer));
      const std::size_t online = kOnServer + environment_.below(people_.size() - kOnServer);
      for (std::size_t steps = environment_.chance(40) ? environment_.below(10) : 0; steps > 0; --steps) step(people_[online]);
    }
    for (int steps = 0; steps < 20; ++steps) step(people_[kOnServer + environment_.below(people_.size() - kOnServer)]);
    if (opened_) save_and_unlock();
  }

  void step(const Person& person) {
    environment_.elapsed += environment_.chance(50) ? 60ms : 800ms;
    contents_.record();
    if (person.computer != nullptr) person.computer->step();
    if (person.role == Role::on_demand) mount_->step();
    observe();
  }

  bool is_at_rest(const Person& person) {
    if (person.role == Role::on_demand) return mount_->is_at_rest();
    return person.computer == nullptr || (person.computer->engine().phase() == Phase::idle && !person.computer->is_woken());
  }

  void settle() {
    note("== settle");
    environment_.faults = {};
    for (SimClient& computer : computers_) {
      computer.deliver_late_requests();
      observe();
      computer.engine().refresh();
    }
    if (mount_) mount_->process().engine.refresh();
    for (int steps = 0; !std::ranges::all_of(people_, [this](const Person& each) { return is_at_rest(each); }); ++steps) {
      require(steps < 5000, "the computers come to rest");
      if (const Person& person = people_[environment_.below(people_.size())]; !is_at_rest(person)) step(person);
    }
  }

  // Empty if there is none. People leave conflict copies alone.
  std::string pick(const Picture& view, std::optional<Kind> kind) {
    std::vector<std::string> paths;
    for (const auto& [path, leaf] : view) {
      if (path.find('(') == std::string::npos && (kind ? leaf.kind == kind : path != kSubfolder)) paths.push_back(path);
    }
    return paths.empty() ? std::string() : paths[environment_.below(paths.size())];
  }

  void act(std::size_t who) {
    observe();
    const Person& person = people_[who];
    const char action = habits_of(person.role)[environment_.below(habits_of(person.role).size())];
    const Picture view = visible(*person.desk);
    const std::string file = pick(view, Kind::file), folder = pick(view, Kind::folder), any = pick(view, std::nullopt);
    note(fmt::format("* {} ({}): {} file {} folder {} any {} next {}", who, kRoleNames.at(static_cast<std::size_t>(person.role)),
                     action, file, folder, any, tokens_ + 1));
    if (action == 'p') browser_->reload();
    if (action == 'f' || action == 'd') write(person, view, join_path(folder, fmt::format("{}{}", action, tokens_ + 1)));
    if (action == 'e' && !file.empty()) write(person, view, file);
    if (action == 'u' && !file.empty()) reuse_name(person, view, file);
    if (action == 'v' && !vacated_.empty() && !view.contains(vacated_) && view.contains(folder_of(vacated_)))
      write(person, view, vacated_);
    if (action == 'm' && !any.empty()) move(person, view, any, join_path(folder, name_of(any)));
    if (action == 'n' && !any.empty()) move(person, view, any, any + "r");
    if (action == 'r' && !any.empty()) remove(person, view, any);
    for (const auto& [path, leaf] : view) {
      if (action == 'c' && folder_of(path) == folder) remove(person, view, path);
    }
    if (action == 'a' && !any.empty()) move_away(view, any);
    observe();
    if (action == 'l' && opened_) return save_and_unlock();
    if (file.empty() || (action != 'l' && action != 's')) return;
    const Node node = *server_.nodes.resolve(file);
    expected_.touched(file);
    if (action == 's' && !server_.holds_lock(node.number)) server_.rewrite(node.number);
    if (action == 'l') opened_ = node;
    if (action == 'l' && locks_ == Locks::bind_everybody) server_.locked = node.number;
  }

  static bool only_reads(const Person& person) { return person.role == Role::reader || person.role == Role::download_only; }

  // A camera's file that the disk never had is the camera's to lose.
  void drop_unsent(Token token) {
    if (of_camera_.contains(token) && std::ranges::count(server_.nodes.all, token, &Node::token) == 0) expected_.replaced(token);
  }

  void write(const Person& person, const Picture& view, const std::string& path) {
    const Kind kind = name_of(path).starts_with('d') ? Kind::folder : Kind::file;
    const Token token = ++tokens_;
    if (!person.desk->write(path, kind, kind == Kind::file ? token : 0)) return;
    if (only_reads(person)) return expected_.wrote_as_reader(token);
    if (kind == Kind::folder) return expected_.touched(path);
    expected_.wrote(path, token);
    if (person.role == Role::add_only) of_camera_.insert(token);
    const bool is_new = person.role == Role::add_only || person.role == Role::upload_only || !view.contains(path);
    if (is_new && name_of(path) != fmt::format("f{}", token)) expected_.used_again(path);
    if (!is_new && departures_.contains(path)) expected_.wrote_after_departure(path, token);
    if (is_new) departures_.erase(path);
    if (!view.contains(path)) return;
    if (person.role == Role::add_only) return drop_unsent(view.at(path).token);
    expected_.replaced(view.at(path).token);
  }

  void move(const Person& person, const Picture& view, const std::string& from, const std::string& to) {
    if (is_at_or_below(to, from) || view.contains(to) || !expected_.is_free_to_move(view, from, to)) return;
    if (!person.desk->move(from, to)) return;
    note("  moved");
    if (only_reads(person)) return;
    expected_.moved(view, from, to);
    // Moving what has left is a decision, once the computer knows that.
    const bool decides = person.role == Role::upload_only || !holds_of(person).empty();
    for (const auto& [path, leaf] : view) {
      if (decides && is_at_or_below(path, from)) expected_.used_again(path);
    }
    if (view.at(from).kind != Kind::file || server_.nodes.resolve(to) == nullptr) return;
    vacated_ = from;
    if (folder_of(from) != folder_of(to)) departures_.insert(from);
  }

  void move_away(const Picture& view, const std::string& top) {
    server_.moves_away = true;
    if (protocols_->remove(top)) expected_.moved_away(view, top);
    if (view.at(top).kind == Kind::file) vacated_ = top;
    has_moved_away_ = true;
    server_.moves_away = false;
  }

  void remove(const Person& person, const Picture& view, const std::string& top) {
    if (!person.desk->remove(top) || only_reads(person)) return;
    if (person.role != Role::add_only) expected_.deleted(view, top);
    for (const auto& [path, leaf] : view) {
      if (!is_at_or_below(path, top)) continue;
      if (person.role == Role::add_only) drop_unsent(leaf.token);
      // The page says what has stayed.
      if (person.role == Role::browser && server_.nodes.resolve(path) != nullptr) expected_.touched(path);
    }
  }

  // That is also how programs save, so it may replace the file.
  void reuse_name(const Person& person, Picture view, const std::string& path) {
    remove(person, view, path);
    if (!only_reads(person)) expected_.replaced(view.at(path).token);
    view.erase(path);
    write(person, view, path);
  }

  // The program trusts its lock, and writes without a condition.
  void save_and_unlock() {
    const Node opened = *std::exchange(opened_, std::nullopt);
    server_.locked = kNone;
    if (server_.nodes.find(opened.number) == nullptr) return;
    server_.write(opened.number, ++tokens_, Replica::How::in_place);
    expected_.wrote(server_.nodes.path(*server_.nodes.find(opened.number)), tokens_);
    expected_.replaced(opened.token);
  }

  std::optional<test::TempDir> directory_;
  Environment environment_;
  const Locks locks_;
  SimServer server_{environment_};
  SimContents contents_{environment_, server_};
  std::deque<SimClient> computers_;
  std::optional<MountClient> mount_;
  const std::shared_ptr<BrowserDesk> browser_ = std::make_shared<BrowserDesk>(server_);
  const std::shared_ptr<Desk> protocols_ = std::make_shared<ProtocolDesk>(server_);
  std::vector<Person> people_;
  Expectations expected_;
  std::optional<Node> opened_;
  std::set<Token> of_camera_;
  std::set<std::string> departures_;  // the paths that files have left for another folder of the disk
  std::string vacated_;               // by the last move of a file
  bool has_moved_away_ = false;
  Token tokens_ = 0;
};

// The expectation that the run has broken; empty if none.
std::string run_office(std::uint64_t seed, bool trace = false, Locks locks = Locks::bind_everybody) {
  if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 1);  // where a sync costs nothing
  try {
    Office(seed, trace, locks).run();
  } catch (const Violation& violation) {
    return violation.what();
  }
  return {};
}

bool finds(std::string_view expectation, Locks locks = Locks::bind_everybody) {
  for (std::uint64_t seed = 0; seed < 5000; ++seed) {
    if (run_office(seed, false, locks).starts_with(expectation)) return true;
  }
  return false;
}

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text == nullptr ? otherwise : std::stoull(text);
}

}  // namespace

TEST_CASE("nobody's work disappears when people work at once") {
  const bool is_single = std::getenv("GABION_SIM_SEED") != nullptr;
  const std::uint64_t first = from_environment(is_single ? "GABION_SIM_SEED" : "GABION_SIM_FIRST", 0);
  const std::uint64_t count = is_single ? 1 : from_environment("GABION_PEOPLE_SEEDS", 3000);
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    INFO("GABION_SIM_SEED=" << seed);
    CHECK(run_office(seed, is_single) == "");
  }
}

TEST_CASE("the people notice each planted bug") {
  const std::map<Bug, std::string_view> bugs = {{Bug::sync_delete_beats_filing, "P1"},   {Bug::sync_delete_beats_move, "P1"},
                                                {Bug::sync_delete_without_cursor, "P1"}, {Bug::sync_clutter_keeps_folder, "P2"},
                                                {Bug::sync_rewrite_is_edit, "P3"},       {Bug::sync_retry_forbidden, "P4"},
                                                {Bug::sync_rename_is_filing, "P2"},      {Bug::sync_no_rebind, "P7"},
                                                {Bug::sync_move_revives, "P5"},          {Bug::sync_ignore_moved_away, "P6"}};
  for (const auto& [bug, expectation] : bugs) {
    const PlantedBug planted_bug(bug);
    INFO("planted bug " << static_cast<int>(bug));
    CHECK(finds(expectation));
  }
  CHECK(finds("P1", Locks::bind_only_webdav));
}

}  // namespace gabion::sync::sim
