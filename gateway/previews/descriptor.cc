#include "gateway/previews/descriptor.h"

#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>

namespace gabion::gateway::previews {

Result<Descriptor> Descriptor::adopt(long number, std::string_view call) {
  if (number < 0) return errno_error(errno, call);
  return Descriptor(static_cast<int>(number));
}

Result<Descriptor> Descriptor::in_memory() { return adopt(::memfd_create("preview", MFD_CLOEXEC), "memfd_create"); }

Descriptor::~Descriptor() {
  if (number_ >= 0) ::close(number_);
}

Result<void> Descriptor::write_at(std::uint64_t offset, std::string_view bytes) const {
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pwrite(number_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(offset + done));
    if (count < 0) return errno_error(errno, "pwrite");
    done += static_cast<std::size_t>(count);
  }
  return {};
}

Result<std::string> Descriptor::read_start(std::size_t limit) const {
  struct stat status = {};
  if (::fstat(number_, &status) != 0) return errno_error(errno, "fstat");
  std::string bytes(std::min(limit, static_cast<std::size_t>(status.st_size)), '\0');
  for (std::size_t done = 0; done < bytes.size();) {
    const ssize_t count = ::pread(number_, bytes.data() + done, bytes.size() - done, static_cast<off_t>(done));
    if (count <= 0) return errno_error(count < 0 ? errno : EIO, "pread");
    done += static_cast<std::size_t>(count);
  }
  return bytes;
}

}  // namespace gabion::gateway::previews
