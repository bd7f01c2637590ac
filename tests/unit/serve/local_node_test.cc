// The parts of server/local, each started alone on a node whose drives are directories.
#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <thread>

#include "metadata/level.h"
#include "server/keys/kept_text.h"
#include "server/local/drive_watch.h"
#include "server/local/key_copies.h"
#include "server/local/mark_keeper.h"
#include "server/local/metadata_copies.h"
#include "server/local/new_drives.h"
#include "server/local/node_certificate.h"
#include "server/local/node_opening.h"
#include "server/local/replacements.h"
#include "server/local/shard_checks.h"
#include "server/local/sick_drives.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::serve {
namespace {

namespace fs = std::filesystem;

// Three drives, of which the first two get the metadata.
struct Machine {
  Machine() {
    for (const char* const name : {"d1", "d2", "d3"}) config.drives.push_back(mount(name));
  }
  std::string mount(const std::string& name) const {
    fs::create_directory(folder.path() + "/" + name);
    return folder.path() + "/" + name;
  }
  void unmount(std::size_t drive) const { fs::rename(config.drives[drive], config.drives[drive] + ".away"); }
  void remount(std::size_t drive) const { fs::rename(config.drives[drive] + ".away", config.drives[drive]); }

  const test::TempDir folder;
  Config config;
};

class OpenedNode {
 public:
  explicit OpenedNode(const Machine& machine) : node{machine.config, clock_, rng_, registry_, io_.executors()}, opened(open()) {}
  ~OpenedNode() {  // NOLINT(bugprone-exception-escape): a test may end the process
    block_on(io_.executor(), services_.stop());
    node.readers.join();
  }

  template <class T, class... Arguments>
  T& start(Arguments&&... arguments) {
    T& part = services_.make<T>(node, std::forward<Arguments>(arguments)...);
    services_.add(Phase::leading, node.executor(), part);
    REQUIRE(services_.start());
    return part;
  }
  template <class T>
  T run(task<T> work) {
    return block_on(node.executor(), std::move(work));
  }
  // On the executor that owns the drives.
  bool holds(const std::function<bool()>& condition) { return run(offload(node.executor(), condition)); }
  bool comes_true(const std::function<bool()>& condition) {
    for (int i = 0; i < 6000 && !holds(condition); ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    return holds(condition);
  }
  LocalDrive& drive(std::size_t index) { return *node.drives.all().at(index); }

 private:
  Result<void> open() {
    const GetEnv getenv = [](const char*) { return nullptr; };
    NodeOpening opening(node, services_, getenv, [](const std::string&) {});
    TRY_OK(opening.open_locally(plain_place(getenv, node.config.drives), nullptr));
    TRY_OK(opening.meet_cluster());
    TRY_OK(opening.begin_run());
    TRY(const auto current, opening.wait_for_cluster());
    node.membership.follow(current);
    opening.mark_cluster_complete();
    services_.add({"closing mark", Phase::drives, node.executor(), {}, [this] { return node.marks->mark_closed(); }});
    services_.add("drives", Phase::drives, node.executor(), node.drives);
    services_.add(Phase::moving, node.executor(), node.membership);
    services_.every(std::chrono::milliseconds(500), "space", Phase::moving, node.executor(),
                    [this] { return node.member()->check_space(); });
    node.started = true;
    return services_.start();
  }

  RealClock machine_clock_;
  SteeredClock clock_{machine_clock_};
  SystemRng rng_;
  MetricsRegistry registry_;
  IoThreads io_{"io", 1};
  Services services_{clock_, registry_};

 public:
  NodeBase node;
  const Result<void> opened;
};

Machine& founded(Machine& machine) {
  REQUIRE(OpenedNode(machine).opened);
  return machine;
}

// Refuses the first plan.
class ReluctantApi final : public AdminAnswers {
 public:
  task<AdminAnswer> answer(Context, AdminRequest request) override {
    asked.push_back(request.path.substr(request.path.rfind('/') + 1));
    AdminAnswer accepted;
    accepted.body = R"({"id":"1"})";
    co_return asked.size() == 1 ? admin_error(Error(Errc::denied, "a node is down")) : accepted;
  }
  std::vector<std::string> asked;
};

}  // namespace

TEST_CASE("an opening founds a cluster once, and the membership on the drives has its state from then on") {
  Machine machine;
  ClusterId cluster;
  NodeKey key;
  {
    OpenedNode first(machine);
    REQUIRE(first.opened);
    cluster = first.node.cluster;
    key = first.node.key;
  }
  const auto disk = PosixDisk::open_root(machine.config.drives[2]);
  CHECK(read_membership({disk->get()}, key).value().value().state().drives_size() == 3);
  OpenedNode second(machine);
  REQUIRE(second.opened);
  CHECK(second.node.cluster == cluster);
  CHECK(second.node.state().level() == metadata::kNewestLevel);
  CHECK_FALSE(second.holds([&] { return second.node.membership.follow({{}, 1}); }));
}

TEST_CASE("the start checks refuse a drive whose metadata was left behind") {
  Machine machine;
  founded(machine).unmount(0);
  {
    OpenedNode without_first(machine);
    REQUIRE(without_first.opened);
    without_first.run(without_first.start<MetadataCopies>().review_metadata_copies());
  }
  machine.remount(0);
  machine.unmount(1);
  machine.unmount(2);
  OpenedNode with_first_alone(machine);
  REQUIRE_FALSE(with_first_alone.opened);
  CHECK(with_first_alone.opened.error().code == Errc::denied);
}

TEST_CASE("the drive watch gives a wiped drive up, and another drive gets its copy of the metadata") {
  const Machine machine;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  REQUIRE_FALSE(n.drive(2).open.identity.metadata);
  n.start<DriveWatch>([] {});
  n.start<MetadataCopies>();
  REQUIRE(fs::remove(fs::path(machine.config.drives[1]) / "gabion.drive"));
  CHECK(n.comes_true([&] { return n.drive(1).is_lost; }));
  CHECK(n.comes_true([&] { return !n.node.lacks_log(n.drive(2).id()); }));
}

TEST_CASE("an absent drive returns at the second look, and is then checked for missing shards") {
  Machine machine;
  founded(machine).unmount(2);
  OpenedNode n(machine);
  REQUIRE(n.opened);
  int returns = 0;
  DriveWatch watch(n.node, [&] { ++returns; });
  machine.remount(2);
  REQUIRE(n.run(watch.retry_absent_drives()));
  CHECK(returns == 0);
  REQUIRE(n.run(watch.retry_absent_drives()));
  REQUIRE(returns == 1);
  CHECK(n.drive(2).awaits_check());

  auto searches = std::make_shared<int>(0);
  n.start<ShardChecks>([searches](ShardChecks::Search search) -> task<Result<void>> {
    if (++*searches == 1) co_return Error(Errc::unavailable, "no leader");
    co_await search.reached(search.from.last());
    co_return Result<void>();
  });
  CHECK(n.comes_true([&] { return !n.drive(2).awaits_check(); }));
  CHECK(*searches == 2);
}

TEST_CASE("a drive that was slow is reported when it is well again") {
  const Machine machine;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  n.drive(2).files.set_slow(true);
  const auto recovered = std::make_shared<bool>(false);
  n.start<SickDrives>([recovered] { *recovered = true; });
  CHECK(n.comes_true([&] { return *recovered && n.drive(2).is_well(); }));
}

TEST_CASE("a drive that has lost the master key gets it again") {
  const Machine machine;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  const fs::path copy = fs::path(machine.config.drives[1]) / kMasterKeyFile;
  REQUIRE(fs::remove(copy));
  n.start<KeyCopies>();
  CHECK(n.comes_true([&] { return fs::exists(copy); }));
}

TEST_CASE("the mark keeper sets a last mark at its stop") {
  const Machine machine;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  const std::uint64_t before = run_mark_count(n.drive(2).disk);
  MarkKeeper keeper(n.node);
  keeper.start(n.node.executor());
  n.run(keeper.stop());
  CHECK(run_mark_count(n.drive(2).disk) > before);
}

TEST_CASE("a directory becomes a drive only when it is to be made one, and is remembered for the next start") {
  const Machine machine;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  DriveWatch watch(n.node, [] {});
  const std::string path = machine.mount("d4");
  REQUIRE(n.run(local_drive(n.node, watch, path, ClusterControl::Drive::look)));
  CHECK(n.node.drives.all().size() == 3);
  REQUIRE(n.run(local_drive(n.node, watch, path, ClusterControl::Drive::make)));
  CHECK(n.drive(3).up);
  CHECK(read_membership({&n.drive(0).disk}, n.node.key).value().value().added_drives(0) == path);
}

TEST_CASE("a replacement is asked for again after a refusal") {
  Machine machine;
  founded(machine).unmount(2);
  machine.config.replace = {machine.mount("d3")};
  ReluctantApi api;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  n.start<Replacements>(api);
  REQUIRE(n.comes_true([&] { return api.asked.size() >= 3; }));
  CHECK(api.asked == std::vector<std::string>{"plans", "plans", "changes"});
}

TEST_CASE("a node that is alone gets no certificate until it has a cluster port") {
  const Machine machine;
  OpenedNode n(machine);
  REQUIRE(n.opened);
  CHECK(n.run(open_to_others(n.node, "")).error().code == Errc::invalid);
  CHECK(n.run(follow_authority(n.node)));
  CHECK(n.node.membership.record().certificate().empty());
  CHECK_FALSE(n.node.port.connected());
}

}  // namespace gabion::serve
