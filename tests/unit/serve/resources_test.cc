// What a node derives from its limits: cgroups, the open file limit, and the memory for parsed bodies.
#include <catch2/catch_test_macros.hpp>

#include <map>

#include "metadata/cluster/splits.h"
#include "server/cluster/throttle_watch.h"
#include "server/config/cgroup.h"
#include "server/config/descriptors.h"
#include "server/front/body_memory.h"
#include "tests/support/sim/sim.h"

namespace gabion::serve {
namespace {

CgroupLimits limits_in(std::map<std::string, std::string> files) {
  return read_cgroup_limits([&](const std::string& path) { return files[path]; });
}

constexpr const char* kUnifiedMount = "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n";

TEST_CASE("resources: the lowest cgroup v2 limit of the process and its ancestors counts") {
  const CgroupLimits limits = limits_in({{"/proc/self/cgroup", "0::/system.slice/a:b.service\n"},
                                         {"/proc/self/mountinfo", kUnifiedMount},
                                         {"/sys/fs/cgroup/system.slice/memory.max", "4000\n"},
                                         {"/sys/fs/cgroup/system.slice/cpu.max", "250000 100000\n"},
                                         {"/sys/fs/cgroup/system.slice/a:b.service/memory.max", "max\n"},
                                         {"/sys/fs/cgroup/system.slice/a:b.service/memory.high", "3000\n"},
                                         {"/sys/fs/cgroup/system.slice/a:b.service/cpu.max", "max 100000\n"}});
  CHECK(limits.memory_bytes == 3000u);
  CHECK(limits.processors == 3u);
}

TEST_CASE("resources: a quota of less than one processor is reported while it is mostly used up") {
  std::map<std::string, std::string> files = {
      {"/proc/self/cgroup", "0::/\n"}, {"/proc/self/mountinfo", kUnifiedMount}, {"/sys/fs/cgroup/cpu.max", "10000 100000\n"}};
  ThrottleWatch watch([&](const std::string& path) { return files[path]; });
  TimePoint now;
  const auto pause_ms_after = [&](int throttled) {
    files["/sys/fs/cgroup/cpu.stat"] = "nr_periods 9000\nnr_throttled " + std::to_string(throttled) + "\nthrottled_usec 1\n";
    return watch.pause(now += std::chrono::seconds(10)) / std::chrono::milliseconds(1);
  };
  CHECK(pause_ms_after(5000) == 0);
  CHECK(pause_ms_after(5080) == 90);
  CHECK(pause_ms_after(5100) == 0);
  files["/sys/fs/cgroup/cpu.max"] = "200000 100000\n";
  CHECK(pause_ms_after(5200) == 0);
}

TEST_CASE("resources: cgroup limits are found inside containers") {
  const CgroupLimits v2 = limits_in({{"/proc/self/cgroup", "0::/\n"},
                                     {"/proc/self/mountinfo", kUnifiedMount},
                                     {"/sys/fs/cgroup/memory.max", "5000\n"},
                                     {"/sys/fs/cgroup/cpu.max", "10000 100000\n"}});
  CHECK(v2.memory_bytes == 5000u);
  CHECK(v2.processors == 1u);
  const CgroupLimits v1 =
      limits_in({{"/proc/self/cgroup", "5:cpuset:/other\n4:memory:/docker/abc\n3:cpu,cpuacct:/docker/abc/inner\n0::/\n"},
                 {"/proc/self/mountinfo",
                  "36 35 0:31 /other /sys/fs/cgroup/cpuset ro - cgroup cgroup rw,cpuset\n"
                  "37 35 0:32 /docker/ab /elsewhere ro - cgroup cgroup rw,memory\n"
                  "38 35 0:32 /docker/abc /sys/fs/cgroup/memory ro master:9 - cgroup cgroup rw,memory\n"
                  "39 35 0:33 /docker/abc /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n"},
                 {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "6000\n"},
                 {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n"},
                 {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n"},
                 {"/sys/fs/cgroup/cpu,cpuacct/inner/cpu.cfs_quota_us", "200000\n"},
                 {"/sys/fs/cgroup/cpu,cpuacct/inner/cpu.cfs_period_us", "100000\n"}});
  CHECK(v1.memory_bytes == 6000u);
  CHECK(v1.processors == 2u);
}

TEST_CASE("resources: missing or malformed cgroup files mean no limit") {
  for (const CgroupLimits& limits : {limits_in({}), limits_in({{"/proc/self/cgroup", "0::/\n"},
                                                               {"/proc/self/mountinfo", kUnifiedMount},
                                                               {"/sys/fs/cgroup/memory.max", "lots\n"},
                                                               {"/sys/fs/cgroup/cpu.max", "100 0\n"}})}) {
    CHECK_FALSE(limits.memory_bytes.has_value());
    CHECK_FALSE(limits.processors.has_value());
  }
}

TEST_CASE("resources: all descriptors that settings bound fit into the open file limit") {
  for (const std::size_t limit : {8192, 20'000, 65'536, 524'288}) {
    for (const std::size_t drives : {1, 6, 60}) {
      INFO(limit << " descriptors, " << drives << " drives");
      const DescriptorBudget budget = divide_descriptors(limit, drives, 32, 1'000'000);
      const std::size_t clients =
          budget.s3.connections + budget.s3.closing + 2 * (budget.auxiliary.connections + budget.auxiliary.closing);
      const std::size_t files = metadata::cluster::kReplicasMax * 10 + budget.metadata_files + budget.index_files +
                                drives * (10 + 2 * budget.open_segments);
      CHECK(clients + files <= limit - limit / 8);
      CHECK(budget.s3.connections >= limit / 8);
    }
  }
}

TEST_CASE("resources: a high open file limit changes no default, and a low one leaves every port usable") {
  const DescriptorBudget high = divide_descriptors(524'288, 60, 64, 10'000);
  CHECK(high.metadata_files == 32'128);
  CHECK(high.index_files == 21'240);
  CHECK(high.open_segments == 64);
  CHECK(high.s3.connections == 10'000);
  CHECK(high.auxiliary.connections == 10'000);
  const DescriptorBudget low = divide_descriptors(256, 6, 64, 10'000);
  CHECK(low.s3.connections == 16);
  CHECK(low.auxiliary.connections == 16);
}

TEST_CASE("resources: body texts take at most a quarter of the memory budget, which leaves room for their trees") {
  using Use = gateway::http::BodyMemoryUse;
  sim::SimWorld world(1);
  gateway::data::MemoryBudget budget(world.clock(), 1000);
  BodyMemory bodies(budget, world.clock(), std::chrono::seconds(1));
  {
    const auto text = world.run(bodies.reserve({}, Use::text, 250));
    CHECK(text.has_value());
    CHECK(world.run(bodies.reserve({}, Use::text, 1)).error().code == Errc::exhausted);
    CHECK(world.run(bodies.reserve({}, Use::tree, 501)).error().code == Errc::too_large);
    CHECK(world.run(bodies.reserve({}, Use::text, 251)).error().code == Errc::too_large);
    const auto tree = world.run(bodies.reserve({}, Use::tree, 500));
    CHECK(tree.has_value());
    CHECK(budget.used() == 750);
  }
  CHECK(budget.used() == 0);
  world.run(bodies.close());
  world.run(budget.close());
}

TEST_CASE("resources: proxy settings are checked") {
  const auto error_of = [](const Flags& flags) {
    const auto loaded = load("", flags, [](const char*) -> const char* { return nullptr; });
    return loaded ? std::string() : loaded.error().message;
  };
  CHECK(error_of({{"trusted_proxies", "10.0.0.0/8, ::1"}, {"proxy_protocol", "s3,admin"}}).empty());
  CHECK(error_of({{"trusted_proxies", "10.0.0.0/33"}}).starts_with("trusted_proxies: '10.0.0.0/33'"));
  CHECK(error_of({{"proxy_headers", "x-real-ip"}}).starts_with("proxy_headers must be"));
  CHECK(error_of({{"trusted_proxies", "::1"}, {"proxy_protocol", "yes"}}).starts_with("proxy_protocol: 'yes'"));
  CHECK(error_of({{"proxy_protocol", "s3"}}) == "proxy_protocol needs trusted_proxies");
}

}  // namespace
}  // namespace gabion::serve
