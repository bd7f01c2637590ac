// Files is the synced folder on this computer: the one interface to the platform. The simulation has its own implementation.
//
// No call follows a symbolic link, crosses into another file system or reaches anything outside the folder, whatever the path.
// Each change is conditional on what the caller last saw, and fails with Errc::conflict, changing nothing, if that is not so
// (the file is gone, has another stamp or is open for writing; the name is taken; the folder is not empty). Errc::exhausted is a
// full drive. Every message is a sentence for the user that names the cause, without the path.
//
// open(), stage() and the objects that they return may be used from any thread. The rest belongs to the engine's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/sync/node.h"
#include "common/bytes.h"
#include "common/result.h"

namespace gabion::sync {

struct Entry {
  std::string name;
  Kind kind = Kind::file;
  Skip skip = Skip::none;        // for Kind::other: symlink, special, other_device or reserved_name
  bool has_other_links = false;  // or may have: see Files::has_one_link()
  Stamp stamp;
};

// A file or folder as the caller last saw it.
struct Seen {
  std::string path;
  Kind kind = Kind::file;
  Stamp stamp;
};

// A complete download that is not in the folder yet.
struct Staged {
  std::string name;
  Identity identity;
};

struct LocalChanges {
  std::vector<Key> folders;  // whose entries may have changed
  bool everything = false;   // events were lost
};

class FileReader {
 public:
  virtual ~FileReader() = default;
  // Fills `out` completely, or fails with Errc::conflict if the file has become shorter.
  virtual Result<> read(std::uint64_t offset, MutableBytes out) = 0;
  // Errc::conflict if the file was written since it was opened.
  virtual Result<> check_unchanged() = 0;
};

// A download in progress. If it is dropped, its bytes stay for the next stage() of that name, for a week.
class StagedWriter {
 public:
  virtual ~StagedWriter() = default;
  virtual std::uint64_t size() const = 0;
  virtual Result<> read(std::uint64_t offset, MutableBytes out) = 0;
  virtual Result<> append(ByteView bytes) = 0;
  virtual Result<> clear() = 0;
  // Makes what was appended durable. After a restart of the computer, stage() keeps only the bytes up to the last checkpoint.
  virtual Result<> checkpoint() = 0;
  virtual Result<Staged> finish() = 0;
};

class Files {
 public:
  virtual ~Files() = default;

  // Without it, no stamp is executable, and open() ignores that bit.
  virtual bool has_executable_bit() const { return true; }
  // Whether one folder cannot hold both names, as far as that is known.
  virtual bool is_same_name(std::string_view a, std::string_view b) const { return a == b; }

  // Fails unless the folder is there and has its marker. The result changes if the folder is replaced by a copy of itself.
  virtual Result<Identity> check_root() = 0;

  // All entries of the folder, or an error: never a part of them. Errc::conflict if the path does not lead to this folder. The
  // root's identity is not compared, and its listing lacks kPrivateFolder. From before it is read, the folder is watched as
  // `key`.
  virtual Result<std::vector<Entry>> list(const Seen& folder, Key key) = 0;
  // Where a listing cannot tell, whether a file with `has_other_links` has none after all.
  virtual bool has_one_link(const Seen& /*file*/) { return false; }
  // Does not block.
  virtual LocalChanges take_changes() = 0;

  // Errc::conflict also while a program has the file open for writing and it may be inconsistent.
  virtual Result<std::unique_ptr<FileReader>> open(const Seen& file) = 0;
  // Whether downloads of so many bytes fit without anything being freed. Like stage(), it is for any thread.
  virtual bool has_room_for(std::uint64_t /*bytes*/) const { return true; }
  // `name` has only letters, digits, '.' and '-'. Fails with Errc::exhausted if the rest of `size` bytes does not fit.
  virtual Result<std::unique_ptr<StagedWriter>> stage(const std::string& name, std::uint64_t size) = 0;
  virtual void discard(const Staged& staged) = 0;

  // These return the new stamp. A name that is taken only because the file system ignores case or normalization, or that the file
  // system does not allow, is Errc::invalid.
  virtual Result<Stamp> make_folder(const Seen& parent, const std::string& name) = 0;
  virtual Result<Stamp> place(const Staged& staged, Attributes attributes, const Seen& parent, const std::string& name) = 0;
  // Atomic, or finished by the next check_root(). The replaced file goes to the local trash.
  virtual Result<Stamp> replace(const Staged& staged, Attributes attributes, const Seen& file) = 0;
  virtual Result<Stamp> set_attributes(const Seen& file, Attributes attributes) = 0;
  virtual Result<Stamp> move(const Seen& entry, const Seen& parent, const std::string& name) = 0;
  // A folder must be empty. Anything else goes to the local trash, unless the drive is nearly full.
  virtual Result<> remove(const Seen& entry) = 0;
  // Moves a file to its path below kLeftOutFolder.
  virtual Result<> set_aside(const Seen& file) = 0;

  // Makes all finished downloads and all changes above durable. The first call also covers those of earlier processes. A failure
  // is final: the object must not be used again.
  virtual Result<> flush() = 0;
};

}  // namespace gabion::sync
