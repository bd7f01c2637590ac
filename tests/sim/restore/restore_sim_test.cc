// Backups and restores whose process dies at a chosen command, while ranges split, keys rotate and answers get lost. The
// repository is a real directory; tests/sim/backup_repository injects the faults of the target.
#include <fmt/format.h>

#include <array>
#include <cstdlib>

#include "common/crypto/digest.h"
#include "common/log.h"
#include "maintenance/loader/loader.h"
#include "tests/sim/restore/site.h"
#include "tests/support/helpers/random_text.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;
using backup::restore::Job;
using backup::restore::Wish;

constexpr std::array kBuckets{"plain", "versioned", "disk"};
constexpr const char* kPhrase = "correct horse battery";

class WholeText final : public gateway::data::Reader {
 public:
  explicit WholeText(std::string_view text) : rest_(Bytes::copy_of(text)) {}
  task<Result<Bytes>> next() override { co_return std::exchange(rest_, Bytes()); }

 private:
  Bytes rest_;
};

struct Point {
  WallMicros time = 0;
  Ledger ledger;
  std::map<std::string, Ledger> objects;  // by bucket
};

// A cluster that was written to while it was backed up, and what it held at several times.
class History {
 public:
  explicit History(std::uint64_t seed) : world(seed), site(world, {4, 2}) {
    log::set_level("error");
    for (const std::string name : kBuckets) {
      metadata::Command command;
      metadata::CreateBucket& create = *command.mutable_create_bucket();
      create.set_name(name);
      create.set_owner("default");
      create.set_disk(name == "disk");
      if (name != "plain") create.set_versioning(metadata::VERSIONING_ENABLED);
      buckets_.push_back(site.commit(command).bucket());
    }
    key = must(world, site.process->accounts.create_tenant(site.soon(), gateway::iam::root_of("default"), "acme"));
    change(15);
    add_backup();
    for (int round = 0; round < 5; ++round) {
      change(12);
      site.disturb();
      Point& point = points.emplace_back(Point{world.clock().wall(), site.ledger(), {}});
      for (const std::string name : kBuckets) point.objects[name] = site.ledger(name);
      Wire& wire = site.process->wire;
      wire.death = {wire.commands + 1 + world.rng().below(3), world.rng().below(2) == 0};
      for (int i = 0; i < 100 && !wire.dead; ++i) world.run_for(100ms);
      site.restart();
    }
    wait_until_protected();
  }

  Wish whole_cluster(const Point& point) const {
    Wish wish;
    wish.location.directory = directory.path();
    wish.passphrase = kPhrase;
    wish.at = point.time;
    return wish;
  }
  const Point& any_point() { return points[world.rng().below(points.size())]; }

  const TempDir directory;
  sim::SimWorld world;
  Site site;
  gateway::iam::NewKey key;
  std::vector<Point> points;

 private:
  static task<Result<void>> create_repository(repository::Environment environment, std::shared_ptr<repository::Target> target) {
    CO_CHECK(co_await repository::Repository::create(std::move(environment), std::move(target), kPhrase));
    co_return Result<void>();
  }

  // The repository is created first, so that its passphrase is cheap to check.
  void add_backup() {
    repository::Environment environment(world.clock(), world.rng(), world.executor());
    environment.tuning.scrypt_log2_n = 4;
    must(world,
         create_repository(environment, repository::directory_target(*PosixDisk::open_root(directory.path()), world.executor())));
    backup::Definition definition;
    definition.set_name("main");
    definition.set_directory(directory.path());
    definition.set_keep("14d");
    must(world, site.process->backups.add(site.soon(), definition, kPhrase));
    wait_until_protected();
  }

  void wait_until_protected() {
    const WallMicros wanted = world.clock().wall();
    for (int second = 0;; ++second) {
      const backup::Status status = must(world, site.process->backups.find(site.soon(), "main")).status;
      if (status.protected_until_us() >= wanted) return;
      INFO(status.error());
      REQUIRE(second < 120);
      world.run_for(1s);
    }
  }

  static task<Result<std::unique_ptr<gateway::data::Reader>>> open_text(std::string text) {
    std::unique_ptr<gateway::data::Reader> reader = std::make_unique<WholeText>(text);
    co_return reader;
  }

  void put(const metadata::Bucket& bucket, const std::string& name) {
    Rng& rng = world.rng();
    const std::string content = random_text(rng, rng.below(std::array{1, 2000, 2000, 40'000, 200'000}[rng.below(5)]));
    loader::Item item;
    item.key = name;
    item.version.set_size(content.size());
    item.version.set_etag(std::string(as_text(as_bytes(md5(as_bytes(content))))));
    item.content = [&content](std::uint64_t offset) { return open_text(content.substr(offset)); };
    Process& process = *site.process;
    const loader::Loader loader(process.metadata, process.blocks, process.directory, world.clock(), rng);
    must(world, loader.load(bucket, item));
  }

  void change(int count) {
    Rng& rng = world.rng();
    for (int i = 0; i < count; ++i) {
      const metadata::Bucket& bucket = buckets_[rng.below(buckets_.size())];
      const std::uint64_t number = rng.below(9), choice = rng.below(6);
      const std::string name = fmt::format("d{}/k{}", number / 3, number % 3);
      metadata::Command command;
      if (choice == 0) {
        command.mutable_delete_object()->set_bucket(bucket.id());
        command.mutable_delete_object()->set_key(name);
        command.mutable_delete_object()->set_versioning(bucket.versioning());
        site.commit(command);
      } else if (choice == 1) {
        command.mutable_change_version()->set_bucket(bucket.id());
        command.mutable_change_version()->set_key(name);
        metadata::Pair& tag = *command.mutable_change_version()->mutable_tags()->add_tags();
        tag.set_name("mark");
        tag.set_value(std::to_string(rng.below(1000)));
        site.commit(command);
      } else {
        put(bucket, name);
      }
    }
  }

  std::vector<metadata::Bucket> buckets_;
};

struct Ending {
  Job job;
  bool died = false;
};

// The operator repeats the command only if it has failed. A job that was started continues by itself.
Ending restore_with_death(Site& site, const Wish& wish, std::uint64_t step, bool after_effect) {
  sim::SimWorld& world = site.world;
  site.process->wire.death = {site.process->wire.commands + step, after_effect};
  site.groups.lose_one_in = 15;
  Ending ending;
  std::uint64_t id = 0;
  for (int round = 0; id == 0 || ending.job.state() == backup::restore::STATE_RUNNING; ++round) {
    INFO(ending.job.problem());
    REQUIRE(round < 2000);
    if (site.process->wire.dead) {
      ending.died = true;
      site.restart();
    }
    if (id == 0) {
      const auto plan = world.run(site.process->restores.restore(wish, true));
      INFO((plan ? std::string() : plan.error().message));
      REQUIRE((plan.has_value() || site.process->wire.dead));
      if (plan) id = plan->job.id();
      continue;
    }
    world.run_for(200ms);
    if (world.rng().below(12) == 0) site.disturb();
    if (auto job = world.run(site.process->restores.jobs().find(site.soon(), id))) ending.job = *std::move(job);
  }
  site.groups.lose_one_in = 0;
  site.restart();
  INFO(ending.job.problem());
  REQUIRE(ending.job.state() == backup::restore::STATE_DONE);
  return ending;
}

std::uint64_t histories() {
  const char* const text = std::getenv("GABION_RESTORE_HISTORIES");
  return text == nullptr ? 2 : std::stoull(text);
}

TEST_CASE("a cluster of another shape gets a point back exactly, at whichever command the restore dies") {
  for (std::uint64_t seed = 1; seed <= histories(); ++seed) {
    History history(seed);
    std::uint64_t step = 1;
    for (bool died = true; died; ++step) {
      INFO("seed " << seed << ", command " << step);
      const Point& point = history.points[seed % history.points.size()];
      sim::SimWorld world(seed * 1000 + step);
      world.clock().jump_wall(static_cast<std::int64_t>(history.world.clock().wall() - world.clock().wall()));
      Site site(world, {2, 1});
      const Ending ending = restore_with_death(site, history.whole_cluster(point), step, (seed + step) % 2 == 0);
      died = ending.died;
      REQUIRE(site.ledger() == point.ledger);
      REQUIRE(ending.job.progress().tally().versions() == point.ledger.size());
      const auto credential = site.process->directory.find(history.key.id, "");
      REQUIRE(credential.has_value());
      REQUIRE(credential->secret_key == history.key.secret);
    }
    REQUIRE(step > 20);
  }
}

TEST_CASE("a bucket goes back and forth in place between points, although the restores die") {
  for (std::uint64_t seed = 101; seed <= 100 + histories(); ++seed) {
    History history(seed);
    int deaths = 0;
    for (std::size_t round = 0; round < 12; ++round) {
      const Point& point = history.any_point();
      Wish wish;
      wish.backup = "main";
      wish.bucket = kBuckets[round % kBuckets.size()];
      wish.at = point.time;
      INFO("seed " << seed << ", round " << round << ", bucket " << wish.bucket);
      deaths += restore_with_death(history.site, wish, 1 + history.world.rng().below(8), round % 2 == 0).died ? 1 : 0;
      REQUIRE(history.site.ledger(wish.bucket) == point.objects.at(wish.bucket));
    }
    REQUIRE(deaths > 3);
  }
}

}  // namespace
}  // namespace gabion::test
