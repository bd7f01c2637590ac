#include "server/cluster/local_drives.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <future>
#include <map>
#include <utility>

#include "common/async.h"
#include "common/check.h"
#include "common/disk/mounts.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/config/descriptors.h"
#include "server/config/machine.h"
#include "server/config/pool_sizes.h"

namespace gabion::serve {
namespace {

constexpr int kOpeningRest = 10;  // times as long as the last attempt took
constexpr Duration kHungAtStop = std::chrono::seconds(10);
constexpr Duration kAwayUntilLost = std::chrono::seconds(20);
constexpr std::size_t kSegmentsCheckedAtOnce = 32;
constexpr std::uint64_t kExaminationsPerMeasuring = 5;
constexpr std::size_t kOrderedDrivesMin = 4;  // fewer may be arrays or network volumes, which need parallel reads

std::string label_of(const LocalDrive& drive) { return fmt::format("drive=\"{}\"", label_value(drive.open.path)); }

}  // namespace

LocalDrive::LocalDrive(OpenDrive drive, Clock& clock, const Config& config)
    : open(std::move(drive)), files(*open.disk, clock, open.rejection), calls(clock),
      writer(std::make_unique<IoThread>(fmt::format("drive{}", open.position))),
      readers(open.identity.metadata ? pool_sizes(config).metadata_readers : pool_sizes(config).readers),
      patient(std::make_unique<IoThread>(fmt::format("patient{}", open.position), kMovingNiceness)),
      disk(*open.disk, calls, readers.get_executor()) {
  if (open.identity.metadata) start_metadata_threads();
}

Result<void> LocalDrive::take_metadata() {
  chunkserver::Identity identity = open.identity;
  identity.metadata = true;
  TRY_OK(chunkserver::rewrite_identity(*open.disk, identity));
  open.identity = identity;
  start_metadata_threads();
  return {};
}

void LocalDrive::start_metadata_threads() {
  log = std::make_unique<IoThread>(fmt::format("log{}", open.position));
  asking = std::make_unique<IoThread>(fmt::format("asking{}", open.position));
}

LocalDrives::LocalDrives(const Config& config, Clock& clock, MetricsRegistry& registry)
    : config_(config), clock_(clock), registry_(registry),
      index_shared_({.cache_max_bytes = growing_cache_max(config), .descriptors = descriptor_budget(config).index_files}) {}

void LocalDrives::adopt(std::vector<OpenDrive> drives) {
  for (OpenDrive& open : drives) adopt_one(std::move(open));
}

void LocalDrives::log_shared_devices() const {
  std::map<std::string_view, std::vector<std::string>> paths;  // by device
  for (const auto& drive : drives_) {
    for (const std::string_view device : split_devices(drive->open.location.device)) paths[device].push_back(drive->open.path);
  }
  for (const auto& [device, shared] : paths) {
    if (device.empty() || shared.size() < 2) continue;
    LOG(info, "serve", "notice: several drives are on one device and will fail together", field("device", device),
        field("drives", fmt::format("{}", fmt::join(shared, ", "))));
  }
}

std::vector<std::string> LocalDrives::devices() const {
  std::vector<std::string> out;
  out.reserve(drives_.size());
  for (const auto& drive : drives_) out.push_back(drive->open.location.device);
  return out;
}

Result<void> check_as_lasting(const std::string& path, const std::vector<std::string>& devices) {
  TRY_OK(check_outlasts_service(path));
  const std::string_view why = why_temporary(temporary_file_system(path));
  if (why.empty() || std::ranges::count(devices, why, why_temporary) != 0) return {};
  return Error(Errc::invalid, fmt::format("{} is {}, unlike this node's drives. Mount a drive or named volume there", path, why));
}

LocalDrive& LocalDrives::adopt_one(OpenDrive open) {
  if (const std::string_view why = why_temporary(open.location.device); !why.empty()) {
    LOG(warn, "serve", fmt::format("this drive is {}; use permanent storage or a named volume", why), field("drive", open.path));
  }
  const auto was_lost = [&](const auto& drive) { return drive->let_go && drive->id() == open.identity.drive; };
  const auto lost = std::ranges::find_if(drives_, was_lost);
  auto drive = std::make_unique<LocalDrive>(std::move(open), clock_, config_);
  if (lost == drives_.end()) return *drives_.emplace_back(std::move(drive));
  registry_.remove(label_of(**lost));
  dropped_.push_back(std::exchange(*lost, std::move(drive)));
  return **lost;
}

void LocalDrives::drop(const std::function<bool(const DriveId&)>& unwanted) {
  for (auto it = drives_.begin(); it != drives_.end();) {
    if (!unwanted((*it)->id())) {
      ++it;
      continue;
    }
    LOG(error, "serve", "drive was replaced or removed; wipe it to use it again", field("drive", (*it)->open.path));
    // Others are unlocked, so that they can be used again once they were wiped.
    if (!(*it)->open.identity.metadata) (*it)->open.disk->unlock();
    dropped_.push_back(std::move(*it));
    it = drives_.erase(it);
  }
}

LocalDrives::Engine LocalDrives::open_engine(LocalDrive& drive) {
  drive.index.reset();
  TRY(drive.index, chunkserver::RocksIndex::open(drive.open.path + "/index", drive.id(), index_shared_));
  chunkserver::DriveOptions options;
  options.compact_bytes_per_second = config_.compaction_bytes_per_second;
  options.pace = [this](bool is_urgent) {
    using Work = gateway::data::Pace::Work;
    return pace_->take(0, is_urgent ? Work::urgent : Work::routine);
  };
  options.name = metadata::cluster::drive_name(node_, drive.open.path);
  options.frees_whole_extents = is_on_btrfs(drive.open.path);
  options.watched = &drive.files;
  options.calls = &drive.calls;
  options.open_segments = descriptor_budget(config_).open_segments;
  options.orders_reads = config_.drives.size() >= kOrderedDrivesMin;
  options.patient_readers = drive.patient->executor();
  options.erase_within = std::chrono::seconds(config_.erase_within_seconds);
  return chunkserver::DriveStore::open(options, drive.open.identity, drive.files, *drive.index, drive.writer->executor(),
                                       drive.readers.get_executor(), clock_, drive.metrics);
}

void LocalDrives::open_engines() {
  struct Opening {
    LocalDrive* drive;
    std::future<Engine> opened;
  };
  std::vector<Opening> openings;
  for (const auto& pointer : drives_) {
    LocalDrive& drive = *pointer;
    if (std::exchange(drive.tried, true)) continue;
    register_metrics(drive);
    std::promise<Engine> promise;
    openings.push_back({&drive, promise.get_future()});
    asio::post(drive.writer->context(), [this, &drive, promise = std::move(promise)]() mutable {
      promise.set_value(open_engine(drive));
    });
  }
  for (Opening& opening : openings) opened(*opening.drive, opening.opened.get());
}

void LocalDrives::opened(LocalDrive& drive, Engine engine) {
  if (engine) {
    drive.store = *std::move(engine);
    drive.up = true;
    return;
  }
  LOG(error, "serve", "drive is not usable; serving without it", field("drive", drive.open.path),
      field("error", engine.error().message));
  const bool may_pass = engine.error().code == Errc::unavailable || engine.error().code == Errc::denied;
  drive.next_opening = may_pass && !drive.files.has_failed_sync() ? clock_.now() : TimePoint::max();
}

task<bool> LocalDrives::retry_engine(LocalDrive& drive) {
  const TimePoint began = clock_.now();
  if (drive.is_lost || began < drive.next_opening) co_return false;
  Engine engine = co_await offload(drive.writer->executor(), [this, &drive]() -> Engine {
    TRY(const OpenDrive found, find_absent_drive(drive.open.path, drive.open.position, {drive.id()}));
    if (found.location.file_system != drive.open.location.file_system) return Error(Errc::conflict, "it was mounted again");
    return open_engine(drive);
  });
  if (drive.is_lost) co_return false;
  opened(drive, std::move(engine));
  if (drive.next_opening != TimePoint::max()) drive.next_opening += kOpeningRest * (clock_.now() - began);
  if (!drive.up) co_return false;
  ++drive.doubts;
  drive.store->start();
  co_return true;
}

LocalDrive* LocalDrives::find(const DriveId& id) const {
  const auto found = std::ranges::find(drives_, id, &LocalDrive::id);
  return found == drives_.end() ? nullptr : found->get();
}

task<LocalDrive*> LocalDrives::add(OpenDrive open) {
  LocalDrive& drive = adopt_one(std::move(open));
  drive.tried = true;
  registry_.remove(label_of(drive));  // those of a lost drive at the same path
  register_metrics(drive);
  auto work = [this, &drive] { return open_engine(drive); };
  opened(drive, co_await offload(drive.writer->executor(), std::move(work)));
  if (drive.up) drive.store->start();
  co_return &drive;
}

task<void> LocalDrives::let_go(LocalDrive& drive) {
  GABION_CHECK(!drive.up, "only a lost drive is let go of");
  while (drive.is_closing) co_await clock_.sleep(std::chrono::milliseconds(10));
  if (std::exchange(drive.let_go, true)) co_return;
  drive.files.retire();
  if (drive.calls.hangs()) co_return;  // it is not what is at its path now
  drive.is_closing = true;
  if (drive.store) co_await drive.store->give_up("the drive is lost");
  auto close = [&drive] {
    if (drive.index) drive.index->close();
    drive.open.disk->close_all();
    return Result<void>();
  };
  drive.calls.resume();
  (void)co_await drive.calls.run(drive.writer->executor(), std::move(close));  // it fails only if the drive hangs
  drive.is_closing = false;
}

void LocalDrives::start() {
  for (const auto& drive : drives_) {
    if (drive->store) drive->store->start();
  }
}

// All at once, as each drive waits for its compaction and for several syncs.
task<void> LocalDrives::stop() {
  const Executor executor = co_await asio::this_coro::executor;
  Gate stopping;
  for (const auto& drive : drives_) {
    if (!drive->store) continue;
    const bool is_usable = !drive->let_go && !drive->calls.given_up();
    spawn(executor, stopping, "stop", is_usable ? drive->store->stop() : drive->store->give_up("the node is stopping"));
  }
  co_await stopping.close();
}

bool LocalDrives::hangs() const {
  return std::ranges::any_of(drives_, [](const auto& drive) {
    return drive->calls.hangs() || (drive->files.is_slow() && drive->calls.overdue(kHungAtStop));
  });
}

// One call may consist of many syncs, as the flush of a store does. A drive that answers its probes slowly gets time for them.
void LocalDrives::give_up_hanging() {
  constexpr int kSyncsInCall = 20;
  constexpr Duration kSlowestSync = std::chrono::seconds(5);
  const Duration patience = std::chrono::seconds(config_.drive_timeout_seconds);
  for (const auto& drive : drives_) {
    const Duration limit = patience + kSyncsInCall * std::min(drive->probe_time, kSlowestSync);
    if (!drive->calls.overdue(limit)) continue;
    drive->files.set_down(true);
    drive->calls.give_up(Error(Errc::unavailable, fmt::format("no response for {} s", limit / std::chrono::seconds(1))));
  }
}

std::vector<Disk*> LocalDrives::metadata_disks() const {
  std::vector<Disk*> disks;
  for (const auto& drive : drives_) {
    if (drive->open.identity.metadata && !drive->let_go && !drive->open.is_late) disks.push_back(&drive->disk);
  }
  return disks;
}

std::vector<Disk*> LocalDrives::disks() const {
  std::vector<Disk*> disks;
  for (const auto& drive : drives_) {
    if (!drive->let_go) disks.push_back(&drive->disk);
  }
  return disks;
}

std::vector<Disk*> LocalDrives::disks_up() const {
  std::vector<Disk*> disks;
  for (const auto& drive : drives_) {
    if (drive->up) disks.push_back(&drive->disk);
  }
  return disks;
}

task<Result<void>> LocalDrives::examine(LocalDrive& drive) {
  if (!drive.problem.empty()) co_return Error(Errc::conflict, drive.problem);
  auto read = [&disk = *drive.open.disk] { return chunkserver::read_identity(disk); };
  const auto identity = co_await drive.calls.run(drive.readers.get_executor(), std::move(read));
  const bool is_away = !identity && identity.error().code != Errc::denied && !drive.calls.given_up();
  drive.away_since = is_away ? std::optional(drive.away_since.value_or(clock_.now())) : std::nullopt;
  if (!identity) co_return identity.error();
  if (identity->drive != drive.id()) co_return Error(Errc::conflict, "another drive is mounted in its place");
  auto look = [path = drive.open.path, earlier = drive.folders] { return Result<DriveFolders>(look_at_folders(path, earlier)); };
  auto folders = co_await drive.calls.run(drive.readers.get_executor(), std::move(look));
  if (!folders) co_return folders.error();
  drive.folders = *std::move(folders);
  if (!drive.folders.problem.empty()) co_return Error(Errc::conflict, drive.folders.problem);
  if (!drive.read_error.empty()) co_return Error(Errc::unavailable, drive.read_error);
  if (drive.open.identity.metadata && drive.examinations % kExaminationsPerMeasuring == 0) {
    auto measure = [path = drive.open.path] { return Result<std::uint64_t>(measure_folder(path + "/metadata")); };
    const auto bytes = co_await drive.calls.run(drive.readers.get_executor(), std::move(measure));
    if (bytes) drive.metadata_bytes = *bytes;
  }
  const std::size_t segments = drive.examinations++ == 0 ? SIZE_MAX : kSegmentsCheckedAtOnce;
  const auto checked = co_await drive.store->check_segments(segments);
  if (!checked && !drive.store->is_rebuilding_index()) co_return checked.error();
  const auto status = co_await drive.store->status(Context{});
  if (!status) co_return status.error();
  const bool is_usable = status->health == chunkserver::DriveHealth::up;
  if (!is_usable && drive.metrics.failed.value() != 0) co_return Error(Errc::corrupt, status->reason);
  drive.total_bytes = status->total_bytes;
  drive.available_bytes = status->available_bytes;
  if (!is_usable) co_return Result<void>();  // its index is being rebuilt, so the counts are too low
  drive.shards = status->shards;
  drive.shard_bytes = status->shard_bytes;
  drive.garbage_since = status->garbage_since;
  drive.garbage_bytes = status->garbage_bytes;
  co_return Result<void>();
}

task<void> LocalDrives::watch(std::function<std::string(const LocalDrive&)> final_problem,
                              std::function<task<void>(LocalDrive&)> changed) {
  for (std::size_t i = 0; i < drives_.size(); ++i) {  // a drive may be added meanwhile
    LocalDrive& drive = *drives_[i];
    if (!drive.store || drive.is_lost) continue;
    if (!drive.up) drive.calls.resume();
    const Result<void> examined = co_await examine(drive);
    if (drive.is_lost) continue;
    drive.outage = examined ? std::string() : examined.error().message;
    drive.is_lost = !examined && examined.error().code != Errc::unavailable && examined.error().code != Errc::denied;
    drive.is_lost = drive.is_lost || (drive.away_since && clock_.now() - *drive.away_since >= kAwayUntilLost);
    if (std::string problem = final_problem(drive); !drive.is_lost && !problem.empty()) {
      drive.outage = std::move(problem);
      drive.is_lost = true;
    }
    const bool up = examined && !drive.is_lost;
    if (drive.up.exchange(up) == up && !drive.is_lost) continue;
    drive.files.set_down(!up);
    if (up) {
      LOG(info, "serve", "drive works again", field("drive", drive.open.path));
    } else {
      LOG(error, "serve", drive.is_lost ? "drive is lost; serving without it until it is mounted again" : "drive is down",
          field("drive", drive.open.path), field("error", drive.outage));
    }
    co_await changed(drive);
  }
}

void LocalDrives::register_metrics(LocalDrive& drive) {
  const std::string label = label_of(drive);
  const auto add = [&](const char* name, const char* help, auto read) {
    registry_.add(name, help, label, [d = &drive, read] { return static_cast<double>(read(*d)); });
  };
  add("gabion_drive_up", "1 while the drive is in use.",
      [](const LocalDrive& d) { return d.takes_writes() && d.serves_shards() ? 1 : 0; });
  add("gabion_drive_total_bytes", "Size of the drive's file system, in bytes.",
      [](const LocalDrive& d) { return d.total_bytes.load(); });
  add("gabion_drive_available_bytes", "Bytes available for new shards.",
      [](const LocalDrive& d) { return d.available_bytes.load(); });
  add("gabion_drive_shards", "Live shards.", [](const LocalDrive& d) { return d.shards.load(); });
  add("gabion_drive_shard_bytes", "Bytes of live shards.", [](const LocalDrive& d) { return d.shard_bytes.load(); });
  drive.metrics.register_in(registry_, label);
}

}  // namespace gabion::serve
