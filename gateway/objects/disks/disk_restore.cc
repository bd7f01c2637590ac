#include "gateway/objects/disk_restore.h"

#include "gateway/objects/trees.h"

namespace gabion::gateway::objects {

std::shared_ptr<const DiskRestore> decode_disk_restore(std::string_view text) {
  auto out = std::make_shared<DiskRestore>();
  if (!out->ParseFromArray(text.data(), static_cast<int>(text.size()))) out->Clear();
  return out;
}

Outcome<> check_open(const BucketAccess& disk) {
  if (disk.restore && disk.restore->closed_by() != 0) return Failure(kRestoreInProgress);
  return {};
}

Outcome<> check_open_for(const BucketAccess& disk, const metadata::Command& command) {
  return command.has_set_document() || command.has_abort_upload() ? Outcome<>() : check_open(disk);
}

std::string cursor_key(const OpaqueIds& ids, std::uint64_t disk, const DiskRestore& restore) {
  return revision_text(ids, disk) + (restore.started_us() == 0 ? "" : std::to_string(restore.started_us()));
}

}  // namespace gabion::gateway::objects
