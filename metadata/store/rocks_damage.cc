// Finds damaged tables in a copy of the state, and records on its drive that the copy must be replaced.
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/sst_file_reader.h>

#include <algorithm>
#include <filesystem>

#include "common/log.h"
#include "common/rocks/encrypted_env.h"
#include "common/rocks/retrying_env.h"
#include "metadata/store/rocks_state.h"

namespace gabion::metadata {
namespace {

constexpr const char* kSuspectFile = "/suspect";
constexpr std::size_t kTableNameMax = 255;

// Copies that have each been open use the same names for different tables. Empty: it cannot be read.
std::string table_identity(const std::string& path, const NodeKey& key) {
  const auto env = encrypted_env(*retrying_env(), key);
  rocksdb::Options options;
  options.env = env.get();
  rocksdb::SstFileReader reader(options);
  if (!reader.Open(path).ok()) return {};
  const auto properties = reader.GetTableProperties();
  if (properties == nullptr || properties->db_session_id.empty() || properties->orig_file_number == 0) return {};
  return fmt::format("{}/{}", properties->db_session_id, properties->orig_file_number);
}

}  // namespace

// An open store does not read its CURRENT and MANIFEST files. It may replace them meanwhile, hence the second attempt.
Result<void> RocksStateStorage::verify_manifest(const std::string& path) const {
  const auto env = encrypted_env(*retrying_env(), shared_.key());
  rocksdb::DBOptions options;
  options.env = env.get();
  std::vector<std::string> families;
  rocksdb::Status status = rocksdb::DB::ListColumnFamilies(options, path, &families);
  if (!status.ok()) status = rocksdb::DB::ListColumnFamilies(options, path, &families);
  if (status.ok() && families.size() == kTables) return {};
  return Error(Errc::corrupt,
               "the MANIFEST in " + path + " fails verification: " + (status.ok() ? "it is cut short" : status.ToString()));
}

// A table that exists but cannot be read counts as damaged. One that is gone does not: compaction may have replaced it.
Result<void> RocksStateStorage::verify_table(const std::string& path) const {
  const auto env = encrypted_env(*retrying_env(), shared_.key());
  rocksdb::Options options;
  options.env = env.get();
  const rocksdb::Status status = rocksdb::VerifySstFileChecksum(options, rocksdb::EnvOptions(), path);
  if (status.ok()) return {};
  std::error_code failure;
  const bool exists = std::filesystem::exists(path, failure);
  return Error(exists ? Errc::corrupt : Errc::unavailable, "a table fails verification: " + status.ToString());
}

Result<void> RocksStateStorage::verify_and_record(std::size_t drive, const std::string& directory, const std::string& name) {
  auto verified = verify_table(full_path(drive, directory + "/" + name));
  if (verified || verified.error().code != Errc::corrupt) return verified;
  if (const auto recorded = replace_file(*places_[drive].disk, root_ + kSuspectFile, name); !recorded) {
    LOG(warn, "metadata", "cannot record the name of a damaged table", field("error", recorded.error().message));
  }
  return verified;
}

// The table is read again, so the result follows the data, also after a read error that has ended.
bool RocksStateStorage::has_damaged_table(std::size_t drive, const Current& current) const {
  const auto name = read_file(*places_[drive].disk, root_ + kSuspectFile, kTableNameMax);
  if (!name || !name->ends_with(".sst")) return false;
  const auto verified = verify_table(full_path(drive, directory_path(current.directory) + "/" + *name));
  if (!verified && verified.error().code == Errc::corrupt) return true;
  forget_damaged_table(drive);
  return false;
}

// The other drive is not locked, as the table is verified after it has arrived.
Result<void> RocksStateStorage::restore_damaged_table(std::size_t drive, const Current& current) {
  Disk& disk = *places_[drive].disk;
  TRY(const std::string name, read_file(disk, root_ + kSuspectFile, kTableNameMax));
  const std::string directory = directory_path(current.directory), table = directory + "/" + name;
  const std::string arriving = root_ + "/restored.sst", identity = table_identity(full_path(drive, table), shared_.key());
  for (std::size_t other = 0; other < places_.size() && !identity.empty(); ++other) {
    if (other == drive) continue;
    const auto theirs = load(other);
    if (!theirs || !*theirs) continue;
    (void)disk.remove(arriving);  // what a crash has left
    const bool is_copied = copy_file(other, directory_path((*theirs)->directory) + "/" + name, drive, arriving).has_value();
    const std::string arrived = full_path(drive, arriving);
    if (!is_copied || !verify_table(arrived) || table_identity(arrived, shared_.key()) != identity) continue;
    TRY_OK(disk.rename(arriving, table));
    LOG(warn, "metadata", "a damaged table was restored from another drive", field("path", full_path(drive, table)));
    TRY_OK(disk.sync_dir(directory));
    // A copy that has been open may be the only recent one, so that no other can replace it.
    if (!current.mark.primary || !disk.remove(damaged_path(current.directory))) return {};
    return disk.sync_dir(directory);
  }
  (void)disk.remove(arriving);
  return Error(Errc::not_found, "no other drive has this table");
}

// A file that stays costs one more verification at the next start.
void RocksStateStorage::forget_damaged_table(std::size_t drive) const { (void)places_[drive].disk->remove(root_ + kSuspectFile); }

Result<bool> RocksStateStorage::is_marked_damaged(std::size_t drive, const Current& current) const {
  const auto marker = places_[drive].disk->open(damaged_path(current.directory), OpenMode::read);
  if (!marker && marker.error().code != Errc::not_found) return marker.error();
  return marker.has_value();
}

Result<void> RocksStateStorage::set_damaged(std::size_t drive) {
  const std::lock_guard lock(slots_[drive].mutex);
  auto loaded = load(drive);
  if (!loaded && loaded.error().code == Errc::corrupt) return {};  // mark() reports that by itself
  TRY(const auto current, std::move(loaded));
  if (!current) return {};
  return replace_file(*places_[drive].disk, damaged_path(current->directory), std::string());
}

Result<std::string> RocksStateStorage::verify_next(std::size_t drive, const std::string& after) {
  // Waiting for a large copy to arrive would make the drive look hung.
  const std::unique_lock lock(slots_[drive].mutex, std::try_to_lock);
  if (!lock) return Error(Errc::would_block, "the copy is being written");
  TRY(const auto current, load(drive));
  if (!current) return std::string();
  const std::string directory = directory_path(current->directory);
  // A former primary may have unfinished tables. The next checkpoint replaces all of it.
  std::vector<std::string> names;
  const auto open = slots_[drive].store.lock();
  if (open) {
    names = open->tables();
  } else if (!current->mark.primary) {
    TRY(names, places_[drive].disk->list(directory));
  }
  std::erase_if(names, [&](const std::string& name) { return (!after.empty() && name >= after) || !name.ends_with(".sst"); });
  if (names.empty()) return std::string();
  if (after.empty()) TRY_OK(verify_manifest(full_path(drive, directory)));
  std::string name = std::ranges::max(names);
  const auto verified = verify_and_record(drive, directory, name);
  // A table that is missing but still in use was not removed by compaction.
  if (!verified && open && std::ranges::count(open->tables(), name) != 0) return verified.error().as(Errc::corrupt);
  if (verified || verified.error().code != Errc::corrupt) return name;
  if (!current->mark.primary) TRY_OK(replace_file(*places_[drive].disk, damaged_path(current->directory), std::string()));
  return verified.error();
}

}  // namespace gabion::metadata
