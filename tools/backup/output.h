// The files that `gabion backup get` writes. A key is untrusted: its file stays below the output folder, no symbolic link is
// followed on the way, and nothing that exists is replaced. Calls block.
//
// Errors: invalid and already_exists concern one name, and others the whole output.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::offline {

class Descriptor {
 public:
  explicit Descriptor(int fd) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Descriptor();
  int get() const { return fd_; }

 private:
  int fd_;
};

// Makes the folder that the user named, with its parents, and opens it.
Result<Descriptor> open_output_folder(const std::string& path);
// Makes the folders of `key` up to its last slash, and opens the last one.
Result<Descriptor> open_folders_of(const Descriptor& root, std::string_view key);
Result<void> write_all(int fd, ByteView bytes);
// Makes everything durable that was written to the folder's file system.
Result<void> sync_output(const Descriptor& folder);

// A file that gets its name only when it is whole.
class OutputFile {
 public:
  OutputFile(Descriptor folder, std::string name) : folder_(std::move(folder)), name_(std::move(name)) {}
  OutputFile(const OutputFile&) = delete;
  OutputFile& operator=(const OutputFile&) = delete;
  ~OutputFile();

  Result<void> create(std::uint32_t permissions);
  int fd() const { return file_.get(); }
  Result<void> publish(std::int64_t modified_ns);

 private:
  Result<void> check_name_is_free() const;

  const Descriptor folder_;
  const std::string name_;
  std::string temporary_;  // empty: there is none
  Descriptor file_{-1};
};

}  // namespace gabion::offline
