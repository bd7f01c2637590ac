// The memory and CPU limits of this process's control group, for cgroup v1, v2 and both together. A limit on any ancestor that is
// visible to the process counts too.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace gabion::serve {

// A quota of less than one processor.
struct CpuThrottling {
  std::uint64_t quota_us = 0, period_us = 0;
  std::uint64_t throttled_periods = 0;  // in which the quota has been used up
};

struct CgroupLimits {
  std::optional<std::uint64_t> memory_bytes;
  std::optional<std::uint64_t> processors;  // the CPU quota, rounded up
  CpuThrottling throttling;                 // of the cgroup that is throttled most often
};

// Returns the content of a file, or an empty string if it cannot be read.
using ReadTextFile = std::function<std::string(const std::string& path)>;

std::string read_system_file(const std::string& path);

// Files that are missing or malformed mean no limit.
CgroupLimits read_cgroup_limits(const ReadTextFile& read);

// The limits of the running process, read once. Thread-safe.
const CgroupLimits& cgroup_limits();

// The smaller of the machine's memory and the cgroup's limit.
std::uint64_t usable_memory();

}  // namespace gabion::serve
