#include "server/cluster/drives.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>

#include "chunkserver/format.h"
#include "common/disk/mounts.h"
#include "common/log.h"
#include "common/typed.h"
#include "gateway/audit/segments.h"
#include "server/cluster/joining.h"
#include "server/cluster/membership.h"
#include "server/cluster/minio_folders.h"
#include "server/cluster/run_marks.h"
#include "server/keys/audit_key.h"
#include "server/keys/key_slots.h"
#include "server/keys/login_pause.h"
#include "server/keys/secrets.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kCompleteMax = 64;

// What one directory turned out to be.
struct Found {
  std::vector<OpenDrive> identified;
  std::vector<OpenDrive> blank;
  std::vector<std::pair<std::string, Error>> missing;  // paths that cannot be used, and why
  std::vector<std::pair<std::string, std::string>> strange;  // paths of directories with something else in them, and its name
  std::vector<OpenDrive> unwritable;  // those of `missing` that are drives, but cannot be locked
};

Error about(const std::string& path, const std::string& text) { return Error(Errc::invalid, path + ": " + text); }
Error about(const std::string& path, const Error& error) { return error.within(path).as(Errc::invalid); }

Result<void> lock_new_drive(OpenDrive& drive) {
  TRY_OK(check_outlasts_service(drive.path));
  const auto locked = drive.disk->lock(kLockFile);
  if (locked) return {};
  return about(drive.path, locked.error());
}

// What file systems, a NAS or a desktop add to any folder, and what people leave in an empty one.
bool is_harmless_entry(std::string_view name) {
  constexpr std::string_view kNames[] = {
      "lost+found", "aquota.user", "aquota.group", ".zfs", ".snapshot", ".snapshots", ".recycle", ".windows", "$RECYCLE.BIN",
      "System Volume Information", "Thumbs.db", "desktop.ini", ".fseventsd", ".Spotlight-V100", ".TemporaryItems"};
  constexpr std::string_view kPrefixes[] = {"@", ".@", "#", "._", ".Trash", "README"};  // the first three: Synology and QNAP
  return is_placeholder_file(name) || std::ranges::count(kNames, name) != 0 ||
         std::ranges::any_of(kPrefixes, [name](std::string_view prefix) { return name.starts_with(prefix); });
}

// The first entry that keeps a directory from being formatted. Empty: it has no more than what an interrupted formatting leaves.
// Names that begin with `besides` do not count.
Result<std::string> entry_in_the_way(Disk& disk, std::string_view besides, const std::vector<std::string>& bucket_folders = {}) {
  TRY(const auto names, disk.list(""));
  for (const std::string& name : names) {
    if (name == kLockFile || name == std::string(chunkserver::kIdentityFile) + ".new") continue;
    if (name.starts_with(kJoinKeyFile) || (!besides.empty() && name.starts_with(besides))) continue;
    if (name == kRunMarkFile || name == std::string(kRunMarkFile) + ".new") continue;  // written after the drive was wiped
    if (name.starts_with(kLeftBehindFile)) continue;  // likewise
    if (name == ".acme") continue;                    // in a container: see image_variables.h
    if (is_harmless_entry(name) || std::ranges::count(bucket_folders, name) != 0) continue;
    if (name != "segments") return name;
    TRY(const auto segments, disk.list(name));
    if (!segments.empty()) return name;
  }
  return std::string();
}

Error not_empty(const std::string& path, const std::string& entry) {
  return about(path, fmt::format("is not a Gabion drive and not empty: it holds '{}'; use an empty directory", printable(entry)));
}

// A drive, but neither data nor metadata was ever on it.
Result<bool> is_unused(Disk& disk) {
  static const std::set<std::string> kOfEveryDrive{kLockFile,
                                                   chunkserver::kIdentityFile,
                                                   chunkserver::kIndexDir,
                                                   kMembershipFile,
                                                   kCompleteFile,
                                                   kCredentialsFile,
                                                   kMasterKeyFile,
                                                   kWrappedKeyFile,
                                                   kKeyNameFile,
                                                   kAuditKeyFile,
                                                   kLoginPauseFile,
                                                   kRunMarkFile,
                                                   gateway::audit::kFolder,
                                                   "segments",
                                                   kNodeKeyFile,
                                                   chunkserver::kIdentityCopyFile};
  TRY(const auto names, disk.list(""));
  for (const std::string& name : names) {
    if (!kOfEveryDrive.contains(name) && !is_harmless_entry(name)) return false;
  }
  TRY(const auto segments, disk.list("segments"));
  return segments.empty();
}

// A drive that cannot be used but does not contradict the others: the cluster serves without it.
void leave_out(Found& found, const std::string& path, const Error& error) {
  LOG(error, "serve", "drive is not usable; serving without it", field("drive", path), field("error", error.message));
  found.missing.emplace_back(path, error);
}

Result<void> examine(const Config& config, std::uint32_t position, Found& found) {
  const std::string& path = config.drives[position];
  auto disk = PosixDisk::open_root(path);
  if (!disk) {
    leave_out(found, path, disk.error());
    return {};
  }
  OpenDrive drive{.path = path, .position = position, .disk = std::move(*disk), .identity = {}};
  drive.metadata_only = std::ranges::count(config.metadata_drives, path) != 0;
  auto identity = chunkserver::read_identity(*drive.disk);
  if (identity) {
    drive.identity = *identity;
    if (auto locked = lock_if_writable(drive); !locked) return about(path, locked.error());
    if (drive.rejection) {
      found.missing.emplace_back(path, drive.rejection->as(Errc::unavailable));
      drive.is_late = true;
      found.unwritable.push_back(std::move(drive));
      return {};
    }
    found.identified.push_back(std::move(drive));
    return {};
  }
  if (identity.error().code == Errc::invalid) return about(path, identity.error());
  if (identity.error().code != Errc::not_found) {
    leave_out(found, path, identity.error());
    return {};
  }
  const auto entry = entry_in_the_way(*drive.disk, {}, config.bucket_folders);
  if (!entry) {
    leave_out(found, path, entry.error());
    return {};
  }
  if (!entry->empty()) {
    found.strange.emplace_back(path, *entry);
    return {};
  }
  found.blank.push_back(std::move(drive));
  return {};
}

Result<void> check_one_cluster(const Found& found) {
  const OpenDrive& first = found.identified.front();
  std::set<DriveId> seen;
  for (const OpenDrive& drive : found.identified) {
    if (drive.identity.cluster != first.identity.cluster) {
      return about(drive.path, fmt::format("belongs to cluster {}, but {} belongs to cluster {}", drive.identity.cluster.to_hex(),
                                           first.path, first.identity.cluster.to_hex()));
    }
    if (!seen.insert(drive.identity.drive).second) return about(drive.path, "is a copy of another listed drive");
  }
  for (const OpenDrive& drive : found.unwritable) {
    if (!seen.insert(drive.identity.drive).second) return about(drive.path, "is a copy of another listed drive");
  }
  return {};
}

// The later checks for older metadata see only the writable drives, so one of those must know as much as any that is left out.
Result<void> check_unwritable(const Found& found) {
  for (const OpenDrive& drive : found.unwritable) {
    if (drive.identity.cluster != found.identified.front().identity.cluster) {
      return about(drive.path, "belongs to another cluster than " + found.identified.front().path);
    }
    const std::uint64_t count = run_mark_count(*drive.disk);
    if (std::ranges::all_of(found.identified, [&](const OpenDrive& other) { return run_mark_count(*other.disk) < count; })) {
      return about(drive.path, "cannot be written and is newer than all writable drives, so acknowledged objects could be "
                               "missing: make it writable, or copy it to a drive that is");
    }
  }
  return {};
}

// No drive says that the making of the cluster came to its end.
bool is_incomplete(const Found& found) { return std::ranges::all_of(found.identified, lacks_complete_mark); }

// All listed drives must have been found.
std::vector<std::size_t> first_metadata_positions(const Found& found, std::size_t copies) {
  std::vector<DeviceLocation> locations(found.identified.size() + found.blank.size());
  for (const OpenDrive& drive : found.identified) locations.at(drive.position) = drive.location;
  for (const OpenDrive& drive : found.blank) locations.at(drive.position) = drive.location;
  std::vector<std::size_t> positions = spread_over_devices(locations);
  positions.resize(std::min(positions.size(), copies));
  return positions;
}

// From empty directories, or from what an interrupted attempt left: then the drives it formatted stay as they are.
Result<DriveSet> format_fresh(Found found, erasure::Profile profile, const ClusterOfNew& cluster_of_new, Clock& clock, Rng& rng) {
  if (!found.strange.empty()) return not_empty(found.strange.front().first, found.strange.front().second);
  if (!found.missing.empty()) {
    const auto& [path, error] = found.missing.front();
    if (error.code != Errc::not_found) return about(path, error.within("cannot be used"));
    return about(path, "a new cluster needs all its directories: create it first");
  }
  const auto dedicated = std::ranges::count_if(found.blank, &OpenDrive::metadata_only) +
                         std::ranges::count_if(found.identified, &OpenDrive::metadata_only);
  if (dedicated == 1) return Error(Errc::invalid, kTooFewMetadataDrives);
  DriveSet set;
  std::optional<ClusterId> begun;
  if (!found.identified.empty()) begun = found.identified.front().identity.cluster;
  std::vector<Disk*> drives;
  for (const OpenDrive& drive : found.identified) drives.push_back(drive.disk.get());
  for (const OpenDrive& drive : found.blank) drives.push_back(drive.disk.get());
  TRY(set.cluster, cluster_of_new(begun, drives));
  if (begun && *begun != set.cluster) {
    return about(found.identified.front().path, fmt::format("was partly initialized for cluster {}, but this is cluster {}; "
                                                            "empty it first",
                                                            begun->to_hex(), set.cluster.to_hex()));
  }
  set.fresh = true;
  const std::vector<std::size_t> with_metadata = first_metadata_positions(found, profile.parity + 1U);
  set.drives = std::move(found.identified);
  for (OpenDrive& drive : found.blank) {
    TRY_OK(lock_new_drive(drive));
    const bool metadata = dedicated != 0 ? drive.metadata_only : std::ranges::count(with_metadata, drive.position) != 0;
    TRY_OK(format_replacement(drive, set.cluster, metadata, clock, rng));
    set.drives.push_back(std::move(drive));
  }
  std::sort(set.drives.begin(), set.drives.end(), [](const OpenDrive& a, const OpenDrive& b) { return a.position < b.position; });
  return set;
}

}  // namespace

ClusterOfNew make_new_cluster(Rng& rng) {
  return [&rng](std::optional<ClusterId> begun, const std::vector<Disk*>&) -> Result<ClusterId> {
    return begun ? *begun : ClusterId::random(rng);
  };
}

bool lacks_complete_mark(const OpenDrive& drive) {
  const auto mark = read_file(*drive.disk, kCompleteFile, kCompleteMax);
  return !mark && mark.error().code == Errc::not_found;
}

Result<void> mark_complete(const std::vector<Disk*>& drives) {
  for (Disk* drive : drives) {
    if (!read_file(*drive, kCompleteFile, kCompleteMax)) TRY_OK(replace_file(*drive, kCompleteFile, "the cluster was made\n"));
  }
  return {};
}

Result<void> format_replacement(OpenDrive& drive, const ClusterId& cluster, bool metadata, Clock& clock, Rng& rng) {
  drive.identity = {.cluster = cluster,
                    .drive = DriveId::random(rng),
                    .position = drive.position,
                    .created = clock.wall(),
                    .metadata = metadata};
  if (auto done = chunkserver::format_drive(*drive.disk, drive.identity); !done) return about(drive.path, done.error());
  return {};
}

Result<OpenDrive> find_new_drive(const std::string& path, std::uint32_t position, const ClusterId& cluster) {
  auto disk = PosixDisk::open_root(path);
  if (!disk) return about(path, disk.error().within("is not a usable directory"));
  OpenDrive drive{.path = path, .position = position, .disk = std::move(*disk), .identity = {}};
  const auto identity = chunkserver::read_identity(*drive.disk);
  if (identity) {
    if (identity->cluster != cluster) return about(path, "is a drive of another cluster");
    // Only what an interrupted attempt left: a drive that was in use may hold what is not to come back.
    TRY(const bool unused, is_unused(*drive.disk));
    if (!unused) return about(path, "was in use as a drive; empty it first");
    drive.identity = *identity;
    return drive;
  }
  if (identity.error().code != Errc::not_found) return about(path, identity.error());
  // A node that has not noticed yet that its drive was wiped goes on keeping that file there.
  TRY(const std::string entry, entry_in_the_way(*drive.disk, kMembershipFile));
  if (!entry.empty()) return about(path, fmt::format("is not empty: it holds '{}'; use an empty directory", printable(entry)));
  return drive;
}

Result<OpenDrive> find_absent_drive(const std::string& path, std::uint32_t position, const std::vector<DriveId>& absent) {
  TRY(auto disk, PosixDisk::open_root(path));
  TRY(const chunkserver::Identity identity, chunkserver::read_identity(*disk));
  if (std::ranges::count(absent, identity.drive) == 0) return about(path, "is not a drive that this node lacks");
  return OpenDrive{.path = path, .position = position, .disk = std::move(disk), .identity = identity};
}

Result<void> lock_if_writable(OpenDrive& drive) {
  auto locked = drive.disk->lock(kLockFile);
  if (locked || locked.error().code == Errc::conflict) return locked;
  drive.rejection = locked.error();
  return {};
}

Result<void> make_drive(OpenDrive& drive, const ClusterId& cluster, bool metadata, Clock& clock, Rng& rng) {
  TRY_OK(lock_new_drive(drive));
  if (!drive.identity.drive.is_zero()) return {};
  return format_replacement(drive, cluster, metadata, clock, rng);
}

Result<DriveSet> open_drives(const Config& config, erasure::Profile profile, const ClusterOfNew& cluster_of_new, Clock& clock,
                             Rng& rng) {
  for (const std::string& path : config.replace) {
    if (std::find(config.drives.begin(), config.drives.end(), path) == config.drives.end()) {
      return about(path, "--replace must name one of the drives");
    }
  }
  Found found;
  for (std::uint32_t i = 0; i < config.drives.size(); ++i) TRY_OK(examine(config, i, found));
  if (found.identified.empty()) {
    if (!config.replace.empty()) return about(config.replace.front(), "--replace needs the other drives of the cluster");
    return format_fresh(std::move(found), profile, cluster_of_new, clock, rng);
  }
  TRY_OK(check_one_cluster(found));
  TRY_OK(check_unwritable(found));
  const bool all_here = found.missing.empty() && found.strange.empty() && config.replace.empty();
  if (all_here && is_incomplete(found)) return format_fresh(std::move(found), profile, cluster_of_new, clock, rng);
  for (const auto& [path, entry] : found.strange) {
    // A drive that was wiped while it was in use may hold what was written to it afterwards.
    LOG(error, "serve",
        "directory has no drive identity; serving without it. To reuse it, empty it and pass it with --replace",
        field("drive", path), field("holds", entry));
  }
  DriveSet set;
  set.cluster = found.identified.front().identity.cluster;
  set.drives = std::move(found.identified);
  set.unwritable = std::move(found.unwritable);
  for (OpenDrive& drive : found.blank) {
    if (std::find(config.replace.begin(), config.replace.end(), drive.path) == config.replace.end()) {
      if (drive.metadata_only) {
        set.additions.push_back(std::move(drive));
        continue;
      }
      LOG(error, "serve",
          "directory is empty: is its drive mounted? To replace a lost drive with a new one, pass it with --replace. "
          "To add a drive, run gabion admin drive add",
          field("drive", drive.path));
      continue;
    }
    TRY_OK(lock_new_drive(drive));
    set.replacements.push_back(std::move(drive));
  }
  return set;
}

}  // namespace gabion::serve
