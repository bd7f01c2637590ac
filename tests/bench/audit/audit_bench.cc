// Measures, in processor time, what the record of a small GET costs the thread of the request, and what it costs the writer of
// the log to chain it, hash it, and encrypt and write three copies.
#include <array>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <cstdio>
#include <ctime>
#include <thread>

#include "gateway/audit/log.h"
#include "tests/support/helpers/temp_dir.h"

using namespace gabion;

namespace {

constexpr int kRecords = 400'000;
constexpr int kAtOnce = 4'000;  // then all are written

double cpu_seconds() {
  timespec t{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
  return static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_nsec) * 1e-9;
}

gateway::audit::Event small_get() {
  gateway::audit::Event event;
  event.type = "s3";
  event.request_id = "0123456789ABCDEF";
  event.source = "192.0.2.7:50312";
  event.tenant = "default";
  event.principal = "arn:aws:iam::default:root";
  event.access_key = "AKIAIOSFODNN7EXAMPLE";
  event.operation = "GetObject";
  event.bucket = "bench";
  event.key = "gabion-bench/0000000000012345";
  event.status = 200;
  event.bytes_out = 1024;
  event.user_agent = "gabion-bench/0.1.0";
  return event;
}

}  // namespace

int main() {
  const std::array<test::TempDir, 3> directories;
  std::vector<std::unique_ptr<PosixDisk>> opened;
  gateway::audit::LogDisks disks{.staying = {}, .copies = directories.size()};
  for (const test::TempDir& directory : directories) {
    disks.staying.push_back(opened.emplace_back(*PosixDisk::open_root(directory.path())).get());
  }
  RealClock clock;
  SystemRng rng;
  asio::io_context io(1);
  auto work = asio::make_work_guard(io);
  std::thread writer([&] { io.run(); });
  const gateway::audit::SigningKey key(SecretKey::random(rng), ClusterId{});
  gateway::audit::LogOptions options;
  options.node = NodeId{1};
  options.keeping.key.set(SecretKey::random(rng), rng);
  options.crash_buffer = *CrashBuffer::open("gabion-audit-bench");
  gateway::audit::Log log(options, disks, key, io.get_executor(), clock);
  log.start();
  const gateway::audit::Event event = small_get();
  const double writer_start = block_on(io.get_executor(), offload(io.get_executor(), cpu_seconds));
  double recording = 0;
  for (int i = 0; i < kRecords; i += kAtOnce) {
    const double start = cpu_seconds();
    for (int j = 0; j < kAtOnce; ++j) log.record(event);
    recording += cpu_seconds() - start;
    block_on(io.get_executor(), log.record_durably(std::span(&event, 1)));
  }
  const double writing = block_on(io.get_executor(), offload(io.get_executor(), cpu_seconds)) - writer_start;
  std::printf("record, on the thread of the request   %6.0f ns\n", recording / kRecords * 1e9);
  std::printf("chain, hash and write, on the writer   %6.0f ns\n", writing / kRecords * 1e9);
  block_on(io.get_executor(), log.stop());
  work.reset();
  writer.join();
  return log.status().lost == 0 ? 0 : 1;
}
