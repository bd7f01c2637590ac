// Catalog is the tree of an on-demand folder in an SQLite database. Not thread-safe.
//
// Changes are visible at once, survive the process after commit(), and a power cut after flush(). After a failure, reads find
// nothing and state() reports it.
#pragma once

#include <sys/stat.h>

#include <array>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/source.h"
#include "client/sync/state/sqlite.h"
#include "client/sync/store.h"

namespace gabion::sync::mount {

// It is never reused.
using Inode = std::int64_t;
inline constexpr Inode kRootInode = 1;
// The parents of files that have lost their name, to the user or to the engine. They last while they are open.
inline constexpr Inode kUnlinked = 0, kSuperseded = -1;

// What the engine knows of a file's bytes. The values are stored.
enum class Backing : std::uint8_t {
  server,      // a live file there has them
  unknown,     // so they are not evicted
  stranded,    // the user has moved the file to an ignored path, and the server's file will go
  rewriting,   // a program has emptied the file, and has not closed it yet
  incomplete,  // its save has failed, so it is not uploaded
  withheld,    // a placeholder that has no node and is not uploaded, so nothing keeps its bytes on the server
};

// The values are stored.
enum class Shelf : std::uint8_t {
  none,      // no bytes on this computer
  cached,    // may be evicted
  pinned,    // and complete
  unsynced,  // the server may lack the bytes
  wanted,    // to be fetched completely
};

// A file is *local* if a plain file has all its bytes, and otherwise a *placeholder*.
struct Row {
  Inode inode = 0;
  Inode parent = 0;
  std::string name;
  std::uint32_t mode = 0;  // as st_mode
  std::uint64_t size = 0;
  std::int64_t atime_ns = 0;
  std::int64_t mtime_ns = 0;
  std::int64_t ctime_ns = 0;
  bool is_local = false;
  bool is_pinned = false;
  Backing backing = Backing::unknown;
  Source source;                  // empty from a write until the server has the bytes
  std::uint32_t seal = 0;         // ties the bytes on this computer to the source
  std::uint64_t block_bytes = 0;  // that a placeholder has in the cache
  std::int64_t used = 0;          // orders evictions

  bool is_folder() const { return S_ISDIR(mode); }
  bool has_name() const { return parent > kUnlinked; }
  bool has_source() const { return !source.digest.empty(); }
  bool is_half_saved() const { return backing == Backing::rewriting || backing == Backing::incomplete; }
  void set_source(Source given);
  Shelf shelf() const;
  bool operator==(const Row&) const = default;
};

class Catalog {
 public:
  // A new database gets `identity`, and has no rows. Errc::corrupt if the file is damaged.
  Catalog(const std::string& path, std::int64_t identity);
  Result<> state() const { return sqlite_.state(); }
  void fail(std::string_view cause) { sqlite_.fail(Errc::unavailable, cause); }

  std::optional<Row> get(Inode inode);
  std::optional<Row> child(Inode parent, std::string_view name);
  std::optional<Row> resolve(std::string_view path);
  std::string path_of(const Row& row);
  bool is_within(Inode inode, Inode ancestor);
  bool has_children(Inode parent);
  // `visit` may read but not write.
  void for_children(Inode parent, const std::function<void(Row)>& visit);
  std::vector<Inode> children(Inode parent);
  // The row and all below it, parents first.
  std::vector<Inode> subtree(const Row& top);
  // A page of the rows that follow `after`: cached ones by their use, and others by inode.
  std::vector<Row> shelved(Shelf shelf, const Row& after);
  // `visit` may change its row. It stops at an error.
  Result<> for_shelf(Shelf shelf, const std::function<Result<>(Row)>& visit);
  bool has_stranded_placeholder(const std::string& node);

  Inode new_inode();
  void skip_inode(Inode taken);
  std::int64_t next_use() { return ++last_use_; }
  void put(const Row& row);
  void erase(Inode inode);

  QueueSize total(Shelf shelf) const { return totals_.at(static_cast<std::size_t>(shelf)); }
  // These grow with every change, and with every file that becomes wanted.
  std::uint64_t version() const { return version_; }
  std::uint64_t wishes() const { return wishes_; }

  std::int64_t identity() const { return identity_; }
  void set_identity(std::int64_t identity);
  std::int64_t flushes() const { return flushes_; }
  Result<> commit();
  Result<> flush();

 private:
  void load();
  void begin();
  void count(const Row& row, bool adds);
  std::optional<Row> next_row(Sqlite::Query& query);

  Sqlite sqlite_;
  std::int64_t identity_;
  Inode last_inode_ = kRootInode;
  std::int64_t last_use_ = 0;
  std::int64_t flushes_ = 0;
  std::array<std::optional<Row>, 256> recent_;  // by inode
  std::array<QueueSize, 5> totals_;
  std::uint64_t version_ = 0;
  std::uint64_t wishes_ = 0;
  bool is_in_transaction_ = false;
  bool is_flushed_ = false;
};

}  // namespace gabion::sync::mount
