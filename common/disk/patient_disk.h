// PatientDisk is a drive for those who call it seldom, from threads that others need too: each call is made by a thread of the
// drive, and fails once the drive was given up because it does not answer (drive_calls.h). What is read and written is copied.
// Thread-safe. What it is given outlives it, and a drive that hangs outlives everything.
#pragma once

#include "common/disk/disk.h"
#include "common/disk/drive_calls.h"

namespace gabion {

class PatientDisk final : public Disk {
 public:
  PatientDisk(Disk& disk, DriveCalls& calls, Executor executor) : disk_(disk), calls_(calls), executor_(std::move(executor)) {}

  Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override;
  Result<void> make_dir(const std::string& path) override;
  Result<std::vector<std::string>> list(const std::string& path) override;
  Result<void> rename(const std::string& from, const std::string& to) override;
  Result<void> remove(const std::string& path) override;
  Result<void> sync_dir(const std::string& path) override;
  Result<DiskSpace> space() override;

 private:
  class PatientFile;

  Disk& disk_;
  DriveCalls& calls_;
  const Executor executor_;
};

}  // namespace gabion
