// DamageCheck tells a restore in place which stored versions cannot be read, without reading the whole bucket. Thread-safe after
// load(); the services outlive it.
#pragma once

#include <set>

#include "maintenance/backup/restore/services.h"

namespace gabion::backup::restore {

class DamageCheck {
 public:
  DamageCheck(const Services& services, metadata::BucketId bucket, bool reads_all)
      : services_(services), bucket_(bucket), reads_all_(reads_all) {}

  // Reads the list of lost objects.
  task<Result<void>> load();
  bool knows_damage() const { return !versions_.empty(); }
  // Whether the version is on that list, or a read fails: of its first byte in a remote class, and of all bytes with `reads_all`
  // or if the list is incomplete.
  task<Result<bool>> is_unreadable(std::string key, metadata::Version version) const;

 private:
  task<Result<void>> read(std::string key, std::string version_id) const;

  const Services& services_;
  const metadata::BucketId bucket_;
  bool reads_all_;
  std::set<std::pair<std::string, std::string>> versions_;  // key and version id
  std::set<std::uint64_t> contents_;                        // of a disk, whose files move
};

}  // namespace gabion::backup::restore
