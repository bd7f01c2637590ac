#include "server/process/process_metrics.h"

#include <fmt/format.h>
#include <sys/resource.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>

#include "common/disk/shortage.h"
#include "server/config/descriptors.h"
#include "server/config/threads.h"

namespace gabion::serve {
namespace {

double cpu_seconds() { return std::chrono::duration<double>(processor_time()).count(); }

// The n-th number of /proc/self/statm, in pages.
double memory_pages(int which) {
  long pages[2] = {0, 0};
  if (std::FILE* file = std::fopen("/proc/self/statm", "r")) {
    if (std::fscanf(file, "%ld %ld", &pages[0], &pages[1]) != 2) pages[0] = pages[1] = 0;
    std::fclose(file);
  }
  return static_cast<double>(pages[which]) * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

double open_descriptors() {
  std::error_code error;
  double count = 0;
  for (auto it = std::filesystem::directory_iterator("/proc/self/fd", error);
       !error && it != std::filesystem::directory_iterator(); it.increment(error)) {
    ++count;
  }
  return count;
}

}  // namespace

void register_process_metrics(MetricsRegistry& registry) {
  registry.add("gabion_build_info", "The running version.", fmt::format("version=\"{}\"", GABION_VERSION), [] { return 1.0; });
  registry.add("process_cpu_seconds_total", "User and system CPU time spent.", "", cpu_seconds);
  registry.add("process_virtual_memory_bytes", "Virtual memory.", "", [] { return memory_pages(0); });
  registry.add("process_resident_memory_bytes", "Resident memory.", "", [] { return memory_pages(1); });
  registry.add("process_open_fds", "Open file descriptors.", "", open_descriptors);
  registry.add("process_max_fds", "Limit on open file descriptors.", "", [] { return static_cast<double>(open_file_limit()); });
  registry.add("gabion_shortage_retries", "Disk operations retried after EMFILE, ENFILE or ENOMEM since the start.", "",
               [] { return static_cast<double>(shortage_retries()); });
  registry.add("gabion_shortage_retries_total", "Disk operations retried after EMFILE, ENFILE or ENOMEM.", "",
               [] { return static_cast<double>(shortage_retries()); });
  registry.add("gabion_shortage_seconds", "How long the oldest disk operation has waited for descriptors or kernel memory.", "",
               [] { return std::chrono::duration<double>(shortage_duration()).count(); });
}

}  // namespace gabion::serve
