#include "server/cluster/drive_monitor.h"

#include <algorithm>
#include <array>

#include "common/log.h"

namespace gabion::serve {
namespace {

// A drive that alone is busy, as in a rebuild, is not slow. This allows for 20 MB/s.
constexpr Duration kTimePerByte = std::chrono::nanoseconds(50);
constexpr unsigned kLastingRounds = 20;

Result<void> probe_read(Disk& disk) {
  alignas(kDirectAlignment) std::array<std::byte, kDirectAlignment> page{};
  TRY(const auto file, disk.open(chunkserver::kIdentityFile, OpenMode::read));
  TRY_OK(file->read_direct(0, page));
  return {};
}

Result<std::unique_ptr<File>> probe_write(LocalDrive& drive) {
  if (drive.open.rejection && !drive.locked_late) {
    TRY_OK(drive.open.disk->lock(kLockFile));
    drive.locked_late = true;
  }
  TRY(auto file, drive.open.disk->open(kLockFile, OpenMode::update));
  TRY_OK(file->write(0, as_bytes(std::string_view("probe\n"))));
  return file;
}

}  // namespace

struct DriveMonitor::Probe : DriveCalls::Call {
  TimePoint start;
  std::uint64_t bytes_before = 0;
  std::atomic<bool> finished{false};
  // Valid once it is finished.
  Duration took{0};
  Result<void> read, synced;
  bool is_writable = false;
};

void DriveMonitor::start_probe(LocalDrive& drive, Watch& watch) {
  const auto probe = std::make_shared<Probe>();
  if (!drive.calls.enter(probe)) return;
  probe->start = clock_.now();
  probe->bytes_before = watch.bytes_before;
  watch.probe = probe;
  if (!drive.prober) drive.prober = std::make_unique<IoThread>(fmt::format("probe{}", drive.open.position));
  asio::post(drive.prober->executor(), [probe, &drive, &clock = clock_] {
    drive.calls.begin(*probe);
    probe->read = probe_read(*drive.open.disk);
    if (probe->read) {
      const auto file = probe_write(drive);
      probe->is_writable = file || file.error().code == Errc::exhausted;
      if (file) probe->synced = (*file)->sync();
    }
    probe->took = clock.now() - probe->start;
    probe->finished = true;
    drive.calls.end(*probe);
  });
}

void DriveMonitor::read_probe(LocalDrive& drive, Watch& watch) {
  watch.bytes_before = std::exchange(watch.bytes_now, drive.files.bytes_transferred());
  watch.is_writable = watch.is_writable && watch.probe;
  if (!watch.probe) {
    watch.last = watch.latency = watch.last_excess = watch.excess = Duration::zero();
    return;
  }
  const auto probe = watch.probe;
  const bool finished = probe->finished;
  const Duration took = finished ? probe->took : clock_.now() - probe->start;
  const Duration excess = took - kTimePerByte * static_cast<std::int64_t>(watch.bytes_now - probe->bytes_before);
  if (finished) {
    watch.last = took;
    watch.last_excess = excess;
    watch.is_writable = probe->is_writable;
    drive.read_error = probe->read ? std::string() : probe->read.error().message;
    if (!probe->synced && probe->synced.error().code != Errc::exhausted) drive.problem = probe->synced.error().message;
    watch.probe.reset();
  }
  watch.latency = std::max(watch.last, took);
  watch.excess = std::max(watch.last_excess, excess);
}

void DriveMonitor::judge(LocalDrive& drive, Watch& watch, std::vector<Duration> peers) {
  const std::string& path = drive.open.path;
  watch.judge.note_round(watch.excess, std::move(peers));
  if (watch.judge.is_slow() != drive.files.is_slow()) {
    LOG(warn, "serve", watch.judge.is_slow() ? "drive is much slower than its peers" : "drive is no longer slow",
        field("drive", path), field("probe_ms", watch.latency / std::chrono::milliseconds(1)));
    drive.files.set_slow(watch.judge.is_slow());
  }
  watch.slow_rounds = watch.last_excess >= WatchedDisk::kSlowCall ? watch.slow_rounds + 1 : 0;
  drive.has_slow_syncs = watch.slow_rounds >= kLastingRounds;
  drive.probe_time = watch.judge.is_slow() ? Duration::zero() : watch.last;
  const bool is_read_only = drive.files.is_read_only();
  const bool is_new = is_read_only && !watch.writability.is_sick();
  if (is_new) LOG(error, "serve", "drive takes no writes", field("drive", path), field("error", drive.files.rejection().message));
  watch.writability.note_round(is_new || (is_read_only && !watch.is_writable));
  if (!is_read_only || watch.writability.is_sick()) return;
  LOG(info, "serve", "drive takes writes again", field("drive", path));
  drive.files.set_writable();
  // Writes what the index has deferred. A failure shows itself at the engine's next flush.
  if (drive.store) asio::post(drive.writer->executor(), [&drive] { (void)drive.index->flush(); });
}

void DriveMonitor::run_round(const std::vector<Duration>& remote) {
  std::vector<std::pair<LocalDrive*, Watch*>> watched;
  bool is_any_suspect = false;
  for (const auto& drive : drives_.all()) {
    if (drive->is_lost || !drive->problem.empty()) continue;
    Watch& watch = watches_[drive.get()];
    read_probe(*drive, watch);
    drive->files.set_probe_latency(watch.latency);
    watched.emplace_back(drive.get(), &watch);
    const bool was_slow = drive->files.take_suspicion() || drive->calls.overdue(WatchedDisk::kSlowCall);
    const bool is_suspect = was_slow || watch.judge.is_slow() || watch.latency >= WatchedDisk::kSlowCall;
    is_any_suspect = is_any_suspect || (is_suspect && drive->up);
  }
  needs_remote_peers_ = false;
  for (const auto& [drive, watch] : watched) {
    std::vector<Duration> peers;
    for (const auto& [other, its] : watched) {
      if (other != drive && other->takes_writes()) peers.push_back(its->latency);
    }
    needs_remote_peers_ = needs_remote_peers_ || (is_any_suspect && peers.empty());
    judge(*drive, *watch, peers.empty() ? remote : peers);
    const bool is_due = is_any_suspect || drive->files.sickness() != Sickness::none;
    if (is_due && !watch->probe && drive->problem.empty()) start_probe(*drive, *watch);
  }
}

}  // namespace gabion::serve
