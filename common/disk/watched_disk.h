// WatchedDisk is a drive as its engine and the metadata use it. It notes slow and failed calls for the node's monitor, and holds
// the monitor's verdict. A drive that rejects a change looks full from then on: changes fail with `exhausted` and no space is
// available, so callers write elsewhere and keep reading. A failed sync is passed on unchanged.
// Thread-safe. The disk and the clock outlive it, and it outlives the use of its files.
#pragma once

#include <atomic>
#include <mutex>
#include <optional>

#include "common/clock.h"
#include "common/disk/disk.h"

namespace gabion {

enum class Sickness { none, slow, read_only, down };

// Whether the errno of a failed change means that the drive takes no writes.
bool is_write_rejection(int error_number);

class WatchedDisk final : public Disk {
 public:
  static constexpr Duration kSlowCall = std::chrono::milliseconds(400);

  // `rejection`: why the drive is read-only already, if it is.
  WatchedDisk(Disk& disk, Clock& clock, const std::optional<Error>& rejection = {});

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<void> make_dir(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& path) override { return disk_.list(path); }
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> sync_dir(const std::string& path) override;
  Result<DiskSpace> space() override;

  // The worst that applies.
  Sickness sickness() const;
  bool is_slow() const { return slow_; }
  bool is_read_only() const { return read_only_; }
  Error rejection() const;
  bool has_failed_sync() const { return failed_sync_; }
  // Whether a call was slow, or a read failed, since the last call of this function.
  bool take_suspicion() { return suspect_.exchange(false); }
  std::uint64_t bytes_transferred() const { return bytes_; }
  // Of the last sync or the current probe, whichever is longer.
  Duration latency() const { return std::max(sync_latency_.load(), probe_latency_.load()); }

  void set_probe_latency(Duration latency) { probe_latency_ = latency; }
  void set_slow(bool slow) { slow_ = slow; }
  void set_down(bool down) { down_ = down; }
  void set_writable();
  // Another drive may be in its directory: nothing is opened or changed any more.
  void retire() { retired_ = true; }

 private:
  class WatchedFile;

  template <class Call>
  auto run_change(Call call) -> decltype(call());
  template <class Call>
  Result<void> run_sync(Call call);
  template <class Call>
  Result<std::size_t> run_read(Call call);
  Duration note_duration(TimePoint began);

  Disk& disk_;
  Clock& clock_;
  mutable std::mutex mutex_;
  Error rejection_;  // guarded by mutex_
  std::atomic<bool> read_only_, was_writable_;
  std::atomic<bool> slow_{false}, down_{false}, retired_{false}, suspect_{false}, failed_sync_{false};
  std::atomic<std::uint64_t> bytes_{0};
  std::atomic<Duration> sync_latency_{}, probe_latency_{};
};

}  // namespace gabion
