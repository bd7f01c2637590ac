#include "server/keys/opened_drives.h"

#include <cerrno>

#include "server/keys/kept_text.h"

namespace gabion::serve {

void OpenedDrives::add(const std::string& path) {
  auto disk = PosixDisk::open_root(path);
  const Result<void> readable = disk ? check_readable({disk->get()}, kNodeKeyFile) : disk.error();
  if (!readable && readable.error().cause().error_number == EACCES) failure_ = readable.error();
  if (readable) disks_.push_back(owned_.emplace_back(*std::move(disk)).get());
}

Result<OpenedDrives> OpenedDrives::at(const std::vector<std::string>& paths, const std::vector<SecretKey>& known) {
  static SystemRng rng;
  OpenedDrives drives;
  for (const std::string& path : paths) drives.add(path);
  const KeyNotes notes = FoundSlots::on(drives.disks_).notes();
  for (const std::string& path : notes.added_drives()) drives.add(path);
  const FoundSlots slots = FoundSlots::on(drives.disks_);
  auto key = slots.open({});
  if (!key) key = slots.open_with(known);
  if (key) drives.key_.set(*key, rng);
  if (key || (!slots.is_in_use() && !drives.failure_)) return drives;
  if (drives.failure_) return *drives.failure_;
  if (!slots.needs_master_key()) return Error(Errc::denied, "cannot open the node's key: " + slots.shortfall());
  return Error(Errc::denied, "only the master key opens these drives, and no running node has it",
               {.reason = std::string(kNeedsMasterKey)});
}

}  // namespace gabion::serve
