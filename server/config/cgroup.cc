#include "server/config/cgroup.h"

#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <sstream>
#include <vector>

#include "common/text.h"

namespace gabion::serve {
namespace {

bool lists_controller(std::string_view list, std::string_view controller) {
  return std::ranges::count(split(list, ','), controller) != 0;
}

// The process's path in the v1 hierarchy of `controller`, or in the v2 hierarchy if `controller` is empty. The lines of
// /proc/self/cgroup are "ID:CONTROLLERS:PATH".
std::optional<std::string_view> own_cgroup(std::string_view memberships, std::string_view controller) {
  for (const std::string_view line : split(memberships, '\n')) {
    const auto fields = split(line, ':');
    if (fields.size() < 3 || !(controller.empty() ? fields[1].empty() : lists_controller(fields[1], controller))) continue;
    return line.substr(fields[0].size() + fields[1].size() + 2);
  }
  return std::nullopt;
}

// The directories of the process's cgroup and of its ancestors. The lines of /proc/self/mountinfo are
// "ID PARENT DEVICE ROOT MOUNT_POINT OPTIONS [TAGS...] - TYPE SOURCE SUPER_OPTIONS". In a container, ROOT may be a cgroup below
// the root of the hierarchy.
std::vector<std::string> cgroup_directories(std::string_view memberships, std::string_view mounts, std::string_view controller) {
  std::vector<std::string> directories;
  const auto own = own_cgroup(memberships, controller);
  if (!own) return directories;
  for (const std::string_view line : split(mounts, '\n')) {
    const auto fields = split(line, ' ');
    if (fields.size() < 10) continue;
    const std::string_view type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2" : type != "cgroup" || !lists_controller(fields.back(), controller)) continue;
    const std::string_view root = fields[3] == "/" ? std::string_view() : fields[3];
    if (*own != root && !own->starts_with(std::string(root) + "/")) continue;
    directories.emplace_back(fields[4]);
    for (const std::string_view name : split(own->substr(root.size()), '/')) {
      if (name == "..") return {};  // the process is outside its cgroup namespace
      if (!name.empty()) directories.push_back(directories.back() + "/" + std::string(name));
    }
    break;
  }
  return directories;
}

// nullopt for "max" and "-1", which mean no limit.
std::optional<std::uint64_t> cgroup_number(std::string_view text) { return parse_u64(text.substr(0, text.find_first_of(" \n"))); }

void lower_limit(std::optional<std::uint64_t>& limit, std::optional<std::uint64_t> value) {
  if (value && *value != 0) limit = std::min(limit.value_or(*value), *value);
}

void add_quota(CgroupLimits& limits, std::string_view quota_text, std::string_view period_text, std::string_view statistics) {
  const auto quota = cgroup_number(quota_text), period = cgroup_number(period_text);
  if (!quota || !period || *period == 0) return;
  lower_limit(limits.processors, *quota / *period + (*quota % *period != 0 ? 1 : 0));
  constexpr std::string_view kThrottled = "nr_throttled ";
  const std::size_t found = statistics.find(kThrottled);
  if (*quota >= *period || found == std::string_view::npos) return;
  const std::uint64_t throttled = cgroup_number(statistics.substr(found + kThrottled.size())).value_or(0);
  if (throttled > limits.throttling.throttled_periods) limits.throttling = {*quota, *period, throttled};
}

}  // namespace

std::string read_system_file(const std::string& path) {
  std::ostringstream content;
  content << std::ifstream(path).rdbuf();
  return content.str();
}

CgroupLimits read_cgroup_limits(const ReadTextFile& read) {
  const std::string memberships = read("/proc/self/cgroup"), mounts = read("/proc/self/mountinfo");
  CgroupLimits limits;
  for (const std::string& directory : cgroup_directories(memberships, mounts, "")) {
    lower_limit(limits.memory_bytes, cgroup_number(read(directory + "/memory.max")));
    lower_limit(limits.memory_bytes, cgroup_number(read(directory + "/memory.high")));
    const std::string cpu = read(directory + "/cpu.max");  // "QUOTA PERIOD"
    if (const auto fields = split(cpu, ' '); fields.size() == 2) {
      add_quota(limits, fields[0], fields[1], read(directory + "/cpu.stat"));
    }
  }
  for (const std::string& directory : cgroup_directories(memberships, mounts, "memory")) {
    lower_limit(limits.memory_bytes, cgroup_number(read(directory + "/memory.limit_in_bytes")));
  }
  for (const std::string& directory : cgroup_directories(memberships, mounts, "cpu")) {
    add_quota(limits, read(directory + "/cpu.cfs_quota_us"), read(directory + "/cpu.cfs_period_us"),
              read(directory + "/cpu.stat"));
  }
  return limits;
}

const CgroupLimits& cgroup_limits() {
  static const CgroupLimits limits = read_cgroup_limits(read_system_file);
  return limits;
}

std::uint64_t usable_memory() {
  const auto machine = static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES) * ::sysconf(_SC_PAGESIZE));
  return std::min(machine, cgroup_limits().memory_bytes.value_or(machine));
}

}  // namespace gabion::serve
