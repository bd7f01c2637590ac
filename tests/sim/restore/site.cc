#include "tests/sim/restore/site.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "maintenance/backup/restore/capture.h"
#include "maintenance/backup/restore/narrowing.h"
#include "maintenance/remotes/place.pb.h"
#include "metadata/level.h"
#include "ring/ring.h"
#include "tests/support/sim/data_tasks.h"

namespace gabion::test {
namespace {

constexpr std::uint32_t kSelf = 1;
constexpr WallMicros kDay = 86'400'000'000;

gateway::data::Options data_options(const Site& site) {
  gateway::data::Options options;
  options.profile = site.profile;
  return options;
}

gateway::iam::Directory::Options directory_options(Site& site, metadata::Metadata& metadata) {
  gateway::iam::Directory::Options options;
  options.metadata = &metadata;
  options.master = site.master;
  options.root_key = "root";
  options.root_secret = "root-secret";
  options.clock = &site.world.clock();
  options.executor = site.world.executor();
  return options;
}

gateway::iam::Accounts::Options account_options(Site& site, Process& process) {
  gateway::iam::Accounts::Options options;
  options.metadata = &process.metadata;
  options.directory = &process.directory;
  options.clock = &site.world.clock();
  options.rng = &site.world.rng();
  return options;
}

backup::Work backup_work(Site& site, Process& process) {
  const backup::restore::Capture::Needs needs{process.metadata, process.blocks, process.remotes, site.master, site.world.clock()};
  const auto snapshots = [needs](const backup::Definition&) -> backup::Snapshots {
    return [capture = std::make_shared<backup::restore::Capture>(needs, "", "")](Context ctx) { return capture->snapshot(ctx); };
  };
  return {process.backups,
          process.metadata,
          process.blocks,
          process.keys,
          site.world.clock(),
          kSelf,
          std::chrono::seconds(2),
          2,
          snapshots,
          backup::restore::redact_snapshot,
          process.versions,
          process.bytes};
}

ring::Ring ring_of(Rng& rng, erasure::Profile profile) {
  std::vector<ring::Drive> drives(profile.total());
  for (ring::Drive& drive : drives) drive = {DriveId::random(rng), 1, {"region", "zone", "node"}};
  return *ring::build(ring::Ring(), std::move(drives), profile.total(), 4);
}

}  // namespace

task<Result<rpc::Reply>> Wire::handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) {
  if (dead) co_return Error(Errc::cancelled, "the process is dead");
  if (method == rpc::Method::metadata_commit && ++commands == death.value_or(Death()).at_command) {
    dead = true;
    if (death->after_effect) (void)co_await groups_.handle(ctx, peer, method, std::move(header), std::move(payload));
    co_return Error(Errc::unknown_outcome, "the process has died");
  }
  co_return co_await groups_.handle(ctx, peer, method, std::move(header), std::move(payload));
}

Process::Process(Site& site)
    : wire(site.groups),
      way(site.world, wire),
      metadata(way.metadata()),
      keys(site.master, metadata, site.world.clock(), site.world.rng()),
      memory(site.world.clock(), 512 * MiB),
      blocks({site.placement, metadata, keys, memory, site.world.clock(), site.world.rng()}, data_options(site)),
      directory(directory_options(site, metadata)),
      accounts(account_options(site, *this)),
      remotes(metadata, site.master, site.world.clock(), site.world.rng(), 1, remotes::Home()),
      backups({metadata, remotes, site.master, site.world.clock(), site.world.rng(), site.world.executor(),
               repository::Tuning().pack_bytes, [&site](const std::string&) { return site.world.executor(); }}),
      supervisor(backup_work(site, *this)),
      restores({metadata, blocks, keys, directory, accounts, remotes, backups, site.master, site.world.clock(), site.world.rng(),
                kSelf, site.world.executor(), std::vector(1, site.world.executor()),
                [](Context) -> task<Result<std::uint64_t>> { co_return GiB; }, [](bool) {}},
               kDay) {
  directory.start();
  must(site.world, directory.catch_up(site.soon()));
  must(site.world, keys.tenant_key(site.soon(), "default"));
  must(site.world, keys.ids_secret(site.soon()));
  supervisor.runner().start(site.world.executor());
  restores.runner().start(site.world.executor());
}

task<void> Process::stop() {
  wire.dead = true;
  co_await restores.runner().stop();
  co_await supervisor.runner().stop();
  co_await directory.stop();
  co_await blocks.close();
  co_await memory.close();
}

Site::Site(sim::SimWorld& in, erasure::Profile shape)
    : world(in), profile(shape), master(SecretKey::random(in.rng())), groups(in), placement(ring_of(in.rng(), shape)) {
  for (const ring::Drive& drive : placement.view()->ring->drives()) {
    drives.push_back(std::make_unique<FakeShardStore>(&world.clock(), &world.rng()));
    drives.back()->faults.delay_max = std::chrono::milliseconds(20);
    placement.attach(drive.id, *drives.back());
  }
  metadata::Command command;
  command.mutable_raise_level()->set_level(metadata::kNewestLevel);
  groups.at(metadata::kRootGroup).apply(command);
  auto current = groups.state();
  current.state.set_cluster_id(random_text(world.rng(), 16));
  current.state.set_level(metadata::kNewestLevel);
  *command.mutable_set_cluster_state()->mutable_state() = current.state;
  command.mutable_set_cluster_state()->set_expected_version(current.version);
  groups.at(metadata::kRootGroup).apply(command);
  groups.slowest = std::chrono::milliseconds(40);
  process = std::make_unique<Process>(*this);
}

Site::~Site() { world.run(process->stop()); }

void Site::restart() {
  world.run(process->stop());
  process = std::make_unique<Process>(*this);
}

Context Site::soon() const {
  Context ctx;
  ctx.deadline = world.clock().now() + std::chrono::minutes(1);
  return ctx;
}

metadata::CommandResult Site::commit(metadata::Command command) {
  return must(world, process->metadata.commit(soon(), std::move(command)));
}

void Site::disturb() {
  Rng& rng = world.rng();
  if (rng.below(2) == 0) {
    // It fails if the process dies meanwhile.
    (void)world.run(process->keys.rotate(soon(), process->keys.known()->named("default")->id));
    return;
  }
  const auto child = groups.decide(metadata::cluster::boundary_at(1 + rng.below(3), fmt::format("d{}/", rng.below(3))));
  if (!child) return;
  groups.carry_out(*child);
  world.run_for(std::chrono::milliseconds(rng.below(200)));
  groups.finish(*child);
  for (const metadata::GroupId group : groups.all()) groups.trim(group);
}

Ledger Site::ledger(const std::string& only_objects) {
  Ledger out;
  for (const metadata::Bucket& bucket : must(world, process->metadata.buckets(soon()))) {
    if (bucket.name().starts_with('$') || (!only_objects.empty() && bucket.name() != only_objects)) continue;
    metadata::ListVersionsRequest request;
    request.bucket = bucket.id();
    const metadata::VersionPage page = must(world, process->metadata.list_versions(soon(), request));
    REQUIRE_FALSE(page.truncated);
    for (const metadata::ListedVersion& listed : page.versions) {
      if (!only_objects.empty() && (!listed.current || listed.delete_marker)) continue;
      const metadata::Object object = must(world, process->metadata.version(soon(), bucket.id(), listed.key, listed.version_id,
                                                                            metadata::Metadata::With::manifest));
      const metadata::Version& version = object.version;
      if (version.size() != 0) {
        const auto content =
            must(world, read_all(process->blocks, version.manifest(), object.manifest, 0, version.size(), object.group));
        REQUIRE(hex_encode(as_bytes(md5(as_bytes(content)))) == hex_encode(as_bytes(version.etag())));
      }
      std::string seen = fmt::format("{} bytes, ETag {}, tag '{}'", version.size(), hex_encode(as_bytes(version.etag())),
                                     version.tags().empty() ? "" : version.tags(0).value());
      if (only_objects.empty()) {
        seen += fmt::format(", at {}, current {}, marker {}", version.modified_us(), listed.current, listed.delete_marker);
      }
      const std::string id = only_objects.empty() ? hex_encode(as_bytes(listed.version_id)) : "";
      out[fmt::format("{} {} {}", bucket.name(), listed.key, id)] = std::move(seen);
    }
  }
  return out;
}

}  // namespace gabion::test
