// DamageCheck tells a restore in place which stored versions cannot be read, without reading the whole bucket. Thread-safe after
// load(); the services outlive it.
#pragma once

#include <map>

#include "maintenance/backup/restore/services.h"
#include "maintenance/health/health_records.h"

namespace gabion::backup::restore {

class DamageCheck {
 public:
  DamageCheck(const Services& services, metadata::BucketId bucket, bool reads_all)
      : services_(services), bucket_(bucket), reads_all_(reads_all) {}

  // Reads the list of lost objects.
  task<Result<void>> load();
  bool knows_damage() const { return !listed_.empty(); }
  // Whether the version is on that list, or a read fails: of one byte of each block in a remote class, and of all bytes with
  // `reads_all` or if the list is incomplete.
  task<Result<bool>> is_unreadable(std::string key, metadata::Version version) const;
  // Takes a repaired version off the list, which would otherwise notice only a new sequence.
  task<Result<void>> unlist(std::string key, metadata::Version version) const;

 private:
  using Listed = metadata::Stored<gateway::data::LostObject>;

  task<Result<void>> read(std::string key, std::string version_id) const;
  task<Result<void>> read_range(const metadata::Object& object, std::uint64_t offset, std::uint64_t length) const;
  // `slice` is a part of `manifest` that begins at `offset` in the object.
  task<Result<void>> probe_remote_blocks(const metadata::Object& object, const metadata::Manifest& manifest,
                                         metadata::Slice slice, std::uint64_t offset) const;

  const Services& services_;
  const metadata::BucketId bucket_;
  bool reads_all_;
  bool has_tiers_ = false;
  std::map<std::pair<std::string, std::string>, Listed> listed_;  // by key and version id
};

}  // namespace gabion::backup::restore
