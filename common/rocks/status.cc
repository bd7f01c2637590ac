#include "common/rocks/status.h"

#include <cerrno>
#include <cstring>

namespace gabion {

int errno_in(const rocksdb::Status& status) {
  if (!status.IsIOError()) return 0;
  const std::string text = status.ToString();
  for (int number = 1; number <= EHWPOISON; ++number) {
    if (text.ends_with(std::strerror(number))) return number;
  }
  return 0;
}

bool is_failed_read(const rocksdb::Status& status) {
  const std::string text = status.ToString();
  return text.find("While reading") != std::string::npos || text.find("While pread") != std::string::npos;
}

}  // namespace gabion
