// The input is /proc/self/cgroup, /proc/self/mountinfo and the content of every other file, separated by '|'. No content crashes
// the parser or produces a limit of zero.
#include <cstddef>
#include <cstdint>

#include "common/check.h"
#include "common/text.h"
#include "server/config/cgroup.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto files = gabion::split({reinterpret_cast<const char*>(data), size}, '|');
  files.resize(3);
  const auto limits = gabion::serve::read_cgroup_limits([&](const std::string& path) {
    return std::string(files[path == "/proc/self/cgroup" ? 0 : path == "/proc/self/mountinfo" ? 1 : 2]);
  });
  GABION_CHECK(limits.memory_bytes != 0u && limits.processors != 0u, "a limit of zero");
  return 0;
}
