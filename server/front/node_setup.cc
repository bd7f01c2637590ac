#include "server/front/node_setup.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>

#include "common/disk/devices.h"
#include "server/cluster/node_marker.h"
#include "server/config/descriptors.h"
#include "server/config/machine.h"
#include "server/config/threads.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kOpenFilesStep = 1024;

// The lowest limit, in steps, at which neither the S3 connections nor the tables of one metadata group are cut short.
std::size_t open_files_needed(const Config& config) {
  const std::size_t threads = config.threads != 0 ? config.threads : usable_processors();
  const std::size_t tables = std::min<std::size_t>(config.metadata_open_files, Config().metadata_open_files);
  for (std::size_t limit = kOpenFilesStep;; limit += kOpenFilesStep) {
    const DescriptorBudget budget =
        divide_descriptors(limit, config.drives.size(), threads, config.connections, !config.web_listen.empty());
    if (budget.s3.connections >= config.connections && budget.metadata_files >= tables) return limit;
  }
}

// A cache whose minimum was raised far enough needs nothing from the total.
std::uint64_t memory_needed(const std::vector<GrowingCache>& caches) {
  std::uint64_t needed = 0;
  for (const GrowingCache& cache : caches) {
    if (const std::uint64_t wanted = cache.wanted(); wanted > cache.capacity()) needed = std::max(needed, wanted);
  }
  return needed * kGrowingCacheShare;
}

}  // namespace

std::function<doc::NodeSetup()> node_setup_reporter(const Config& config, const Secrets& secrets,
                                                    const gateway::previews::Previews& previews,
                                                    std::vector<GrowingCache> caches) {
  doc::NodeSetup at_start;
  at_start.could_create_cluster = could_create_cluster(config);
  at_start.tls = config.speaks_tls();
  at_start.trusts_proxies = !config.trusted_proxies.empty();
  at_start.web_url = doc::text_if_set(config.web_url.substr(0, config.web_url.find_last_not_of('/') + 1));
  // The descriptors are divided at the start, so a limit that is raised later does not help.
  at_start.open_file_limit = open_file_limit();
  at_start.open_files_needed = open_files_needed(config);
  at_start.memory_bytes = total_memory(config);
  at_start.master_key_from_drives = secrets.place->where() == MasterKeyPlace::Where::drives;
  if (const char* const file = std::getenv("GABION_MASTER_KEY_FILE")) {
    std::error_code ignored;
    if (secrets.place->where() == MasterKeyPlace::Where::environment) {
      at_start.master_key_file = std::filesystem::absolute(file, ignored).string();
    }
    const DeviceLocation location = locate_directory(file);
    at_start.master_key_machine = doc::text_if_set(location.machine);
    at_start.master_key_device = doc::text_if_set(location.device);
  }
  return [at_start, &secrets, &previews, caches = std::move(caches)] {
    doc::NodeSetup setup = at_start;
    setup.previews_problem = previews.problem();
    if (const std::uint64_t needed = memory_needed(caches); needed > setup.memory_bytes) setup.memory_needed_bytes = needed;
    for (const SecretKey& key : secrets.master_key.all()) {
      if (secrets.place->custody(fingerprint(key)).on_drives) setup.master_key_on_drives = true;
    }
    return setup;
  };
}

}  // namespace gabion::serve
