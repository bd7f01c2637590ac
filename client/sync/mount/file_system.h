// FileSystem is a Volume as programs use it, with the errors of POSIX. The kernel checks permissions. What has returned survives
// the end of the process. Thread-safe; the volume must outlive it.
#pragma once

#include "client/sync/mount/volume.h"

namespace gabion::sync::mount {

// EAGAIN: call again with a Waiter. ESTALE: the engine has changed the entry, and the kernel must look its name up again.
struct Errno {
  Errno() = default;
  explicit Errno(int value) : number(value) {}
  Errno(const Error& error);
  int number = 0;
};

template <class T = void>
using Answer = Expected<T, Errno>;

class FileSystem {
 public:
  using Use = Volume::Use;
  struct Name {
    Inode parent = kRootInode;
    std::string name;
  };
  struct Listed {
    Inode inode = 0;
    std::uint32_t mode = 0;
    std::string name;
  };
  struct Change {
    std::optional<std::uint32_t> permissions = {};
    std::optional<std::uint64_t> size = {};
    timespec atime = {0, UTIME_OMIT};  // as for utimensat()
    timespec mtime = {0, UTIME_OMIT};
  };

  explicit FileSystem(Volume& volume) : volume_(volume), catalog_(volume.catalog()) {}

  Answer<Row> look_up(const Name& name);
  Answer<Row> describe(Inode inode);
  // With "." and "..".
  Answer<std::vector<Listed>> list(Inode folder);
  // A folder, or a file, which is then open.
  Answer<Row> create(const Name& name, std::uint32_t mode, Use use = Use::write);
  Answer<> remove(const Name& name, Kind kind);
  Answer<> rename(const Name& from, const Name& to, bool may_replace);
  Answer<Row> change(Inode inode, const Change& change, const Waiter* waiter);

  Answer<> open(Inode inode, Use use);
  // A program has closed one of its descriptors for writing.
  void flush(Inode inode);
  void close(Inode inode, Use use);
  Answer<std::size_t> read(Inode inode, std::uint64_t offset, MutableBytes out, const Waiter* waiter);
  Answer<> write(Inode inode, std::uint64_t offset, ByteView bytes, const Waiter* waiter);
  // Makes the whole tree durable on this computer, and the bytes of `inode` if it is an open file.
  Answer<> sync(Inode inode);

 private:
  Answer<Row> current(Inode inode);
  Answer<std::optional<Row>> occupant(const Name& name);
  std::string top_name(const Name& name);
  Answer<> check_writable(const Name& name);
  Answer<> check_new_name(const Name& name);
  Answer<> check_removable(const Row& row, Kind kind);

  Volume& volume_;
  Catalog& catalog_;
};

}  // namespace gabion::sync::mount
