// Volume is what an on-demand folder has on this computer: its catalog, its local files and its cache. FileSystem shows it to the
// user, and VirtualFiles to the engine. docs/design/sync-on-demand.md has its format.
//
// One mutex orders all of them. Callers hold lock(); a method that takes the lock releases it while it waits for the server or a
// sync. Destroying a volume commits nothing. Its fetches must have ended by then.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <unordered_map>

#include "client/sync/mount/block_reader.h"
#include "client/sync/mount/catalog.h"
#include "common/rng.h"

namespace gabion::sync::mount {

inline constexpr std::chrono::milliseconds kKernelCacheTime(250);  // of names and attributes

inline constexpr std::string_view kTrashFolder = ".gabion/trash";
inline constexpr std::string_view kRecoveredFolder = ".gabion/Recovered";  // files that the catalog does not know
inline constexpr std::string_view kLostFolder = ".gabion/Lost";            // the names of files whose content is gone

struct VolumeOptions {
  std::string directory;
  std::uint64_t cache_bytes = 0;
  std::uint64_t spare_bytes = 64 * MiB;  // of the drive, which only the databases may use
  bool may_evict = true;
};

class Volume {
 public:
  using Lock = std::unique_lock<std::mutex>;
  // What they refer to must outlive the volume.
  struct Services {
    Fetcher& fetcher;
    Spawn spawn;
    const Clock& clock;
    Rng& rng;
  };
  enum class Use { read, write };

  // volume_recovery.cc. Repairs what a crash, or the loss of any of its files, has left.
  static Result<std::unique_ptr<Volume>> open(const VolumeOptions& options, const Services& services);
  ~Volume();
  // Takes a new identity if the catalog is older than the engine has seen it. The engine then merges, and deletes nothing.
  void require_flushes(std::int64_t flushes);

  // volume.cc: the tree.
  Lock lock() { return Lock(mutex_); }
  Catalog& catalog() { return *catalog_; }
  const Clock& clock() const { return services_.clock; }
  const std::string& directory() const { return options_.directory; }
  // Differs with every call.
  std::int64_t now_ns();
  Stamp stamp_of(const Row& row) const;
  Row new_row(std::uint32_t mode);
  // Saves a new or moved row under a free name. It inherits the pin of the folder, or of what has just left the name.
  void link(Row& row, Inode parent, std::string name);
  // `parent` is kUnlinked or kSuperseded.
  void unlink(Row row, Inode parent);
  // Moves it to a free name at or near this path.
  void set_aside(Row row, std::string_view path);
  void set_pinned(const Row& top, bool is_pinned);
  // For the engine: the folders whose entries have changed, and a descriptor that signal() makes readable.
  void note_change(Inode folder);
  std::set<Inode> take_changes() { return std::exchange(changes_, {}); }
  int signals() const { return signals_.get(); }
  void signal() const;
  Result<> flush();

  // volume_content.cc: the bytes of files. Reads and changes come between acquire() and release().
  std::string local_path(Inode inode) const;
  Result<> acquire(Row row, Use use);
  void release(Inode inode, Use use);
  bool is_open(Inode inode) const { return open_.contains(inode); }
  bool has_writer(Inode inode) const;
  Result<std::size_t> read(Lock& lock, Inode inode, std::uint64_t offset, MutableBytes out, const Waiter* waiter);
  Result<> sync(Lock& lock, Inode inode);
  Result<> make_local(Lock& lock, Inode inode, const Waiter* waiter);
  // Makes small placeholders local with one request and one sync, as far as that works. They need not be open.
  void make_local_together(Lock& lock, const std::vector<Row>& rows);
  // These do not save the row. The first makes it local with the file at `from`, or an empty one.
  Result<> adopt(Row& row, const std::string& from = {});
  Result<> seal(Row& row, Source source);
  // A stranded local file is the only copy, and must not look like one that the server has.
  Result<> unseal_if_stranded(Inode inode);
  const std::map<std::string, std::uint64_t>& fetched_by_program() const { return fetched_; }

  // volume_saving.cc: changes of the bytes, and saves that fail. On a full drive, a write waits for uploads that make room.
  Result<> write(Lock& lock, Inode inode, std::uint64_t offset, ByteView bytes, const Waiter* waiter);
  Result<> resize(Lock& lock, Inode inode, std::uint64_t size, const Waiter* waiter);
  // A program has closed or synced the file.
  void end_rewrite(Inode inode);
  bool awaits_room(Inode inode) const { return is_open(inode) && open_.at(inode).writes_waiting > 0; }
  void set_engine_busy(bool is_busy);
  // After the engine has moved an entry, the kernel may still find it under its old name, so the folder is not up to date.
  void note_engine_move();
  bool has_stale_names() const { return names_stale_until_.has_value(); }
  // Returns how long the caller may wait before it looks at has_stale_names() and calls this again.
  Duration expire_stale_names();
  void set_read_only(bool is_read_only) { is_read_only_ = is_read_only; }
  bool is_read_only() const { return is_read_only_; }

  // volume_damage.cc. Makes it a placeholder if it has a source, and its local file was deleted or resized from outside.
  Result<> check_presence(Row& row);
  // Reads all of an open local file that has a source. If it is damaged, it becomes a placeholder.
  Result<> verify(Lock& lock, Inode inode, const Waiter* waiter);
  // Those of the bytes that the row has now, or is about to get.
  void keep_sums(const Row& row, const BlockSums& sums) const;

  // volume_space.cc
  // Without a server that confirms the disk, the cache may have the last copy of a file.
  void allow_eviction(bool may_evict) { options_.may_evict = may_evict; }
  void set_cache_limit(std::uint64_t bytes) { options_.cache_bytes = bytes; }
  // Evicts until the drive has room for these bytes. Errc::exhausted.
  Result<> make_room(std::uint64_t bytes);
  // The same for bytes that no program waits for, which leave the drive's reserve free.
  Result<> make_room_for_download(std::uint64_t bytes);
  // For an empty file or a folder, which may use some of the spare bytes.
  Result<> make_room_for_entry();
  // Evicts what may be evicted at and below the row, and returns what stays. The caller has asked the server.
  Result<QueueSize> evict_below(const Row& top);
  // Commits, deletes what has neither a name nor a reader, and enforces the limits. Call it every second.
  Result<> clean_up();

 private:
  struct OpenFile {
    int handles = 0;
    int writers = 0;
    int writes_waiting = 0;
    int verdicts = 0;                        // of verify()
    bool is_rewritten = false;               // its present writers have emptied it
    bool was_incomplete = false;             // before they opened it, and they have not emptied it
    std::optional<std::uint64_t> failed_at;  // the offset of their first write that is missing
    std::optional<BlockSums> sums;
    FileHandle local;
    std::shared_ptr<BlockReader> blocks;
    std::string program = Waiter().program;  // that last waited for it
  };

  Volume(VolumeOptions options, Services services);
  std::string catalog_path() const { return directory() + "/tree.db"; }
  std::string ballast_path() const { return directory() + "/ballast"; }
  std::string blocks_path(Inode inode) const;
  std::string sums_path(Inode inode) const;
  Result<Row> row_of(Inode inode);
  void touch_folder(Inode folder);
  void leave_pin(const Row& row);
  void record_name(const Row& row) const;

  Result<> recover();
  Result<> recover_row(Row row);
  Result<> recover_stray_file(Inode inode);
  void renew_identity();

  Result<> open_local(Inode inode, OpenFile& file);
  BlockReader::Supply supply_for(Inode inode);
  Result<Row> open_placeholder(Inode inode);
  Result<bool> admit(Inode inode, std::uint64_t bytes, bool must_store);
  std::uint64_t measure_blocks(Inode inode) const;
  Result<> replace_blocks(Row row, const std::string& from);
  Result<Row> begin_write(Inode inode);
  Result<> end_write(Row row, std::uint64_t size);

  Result<> make_writable(Lock& lock, Inode inode, const Waiter* waiter);
  Result<> try_write(Lock& lock, Inode inode, std::uint64_t offset, ByteView bytes, const Waiter* waiter);
  void note_failed_write(Inode inode, std::uint64_t offset);
  bool has_uploads_pending();

  const std::optional<BlockSums>& sums_of(const Row& row);
  Result<> set_damaged_aside(Row& row, std::uint64_t size);

  std::uint64_t free_bytes() const;
  // What the cache and downloads leave free. It is at least the spare bytes.
  std::uint64_t reserve_bytes() const;
  std::uint64_t cache_limit() const;
  bool is_drive_full() const { return free_bytes() < options_.spare_bytes; }
  bool evict_until(const std::function<bool()>& is_enough);
  void evict(Row row);
  Result<> delete_nameless();

  VolumeOptions options_;
  const Services services_;
  std::mutex mutex_;
  std::optional<Catalog> catalog_;
  FileHandle files_;  // the directory of the local files
  FileHandle signals_;
  std::unordered_map<Inode, OpenFile> open_;
  std::set<Inode> changes_;
  std::map<std::pair<Inode, std::string>, TimePoint> left_pins_;  // by folder and name, with their expiry
  std::map<std::string, std::uint64_t> fetched_;
  std::optional<std::int64_t> flushes_at_start_;  // until they are checked
  std::int64_t ticks_ = 0;
  std::set<std::string> changed_directories_;  // since the last flush
  bool has_new_seals_ = false;
  bool has_ballast_ = false;
  bool is_read_only_ = false;
  std::optional<TimePoint> names_stale_until_;
  TimePoint engine_busy_until_ = TimePoint::min();
};

Result<std::string> digest_of_file(const std::string& path, std::uint64_t size);

// A local file that the server has is *sealed*: its modification time, before 1974, is derived from the content. Any write
// breaks the seal, whatever becomes of the catalog.
inline constexpr std::int64_t kSealSecondsMax = 100'000'000;
// An extended attribute of a local file, for its recovery.
inline constexpr const char* kNameAttribute = "user.gabion.name";
inline constexpr std::int64_t kSecondNs = 1'000'000'000;

inline timespec timespec_of(std::int64_t ns) {
  const std::int64_t rest = ns % kSecondNs;
  return rest < 0 ? timespec{ns / kSecondNs - 1, rest + kSecondNs} : timespec{ns / kSecondNs, rest};
}

inline std::int64_t nanoseconds_of(const timespec& time) {
  constexpr std::int64_t kSecondsMax = INT64_MAX / kSecondNs - 1;
  return std::clamp<std::int64_t>(time.tv_sec, -kSecondsMax, kSecondsMax) * kSecondNs + time.tv_nsec;
}

}  // namespace gabion::sync::mount
