// The speed of the sync client's local work, without a server: sync_folder_bench [FILES]. The folder is made in TMPDIR.
#include <fmt/format.h>
#include <sys/resource.h>

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "client/sync/platform/linux/linux_files.h"
#include "client/sync/platform/marker.h"
#include "common/check.h"
#include "common/text.h"
#include "tests/support/helpers/temp_dir.h"

namespace {

using namespace gabion;
using namespace gabion::sync;

constexpr std::size_t kFilesPerFolder = 100;
constexpr std::size_t kFoldersPerFlush = 10;

double seconds_of(const timeval& time) { return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6; }

void measure(const std::string& title, const std::function<void()>& work) {
  rusage before{};
  rusage after{};
  ::getrusage(RUSAGE_SELF, &before);
  const auto start = std::chrono::steady_clock::now();
  work();
  const std::chrono::duration<double> time = std::chrono::steady_clock::now() - start;
  ::getrusage(RUSAGE_SELF, &after);
  fmt::print("{:44} {:7.2f} s, of CPU {:.2f} s user and {:.2f} s system\n", title, time.count(),
             seconds_of(after.ru_utime) - seconds_of(before.ru_utime), seconds_of(after.ru_stime) - seconds_of(before.ru_stime));
}

void download_into(Files& files, std::span<const Seen> folders) {
  const std::string contents(1000, 'x');
  std::vector<Staged> batch;
  batch.reserve(folders.size() * kFilesPerFolder);
  while (batch.size() < folders.size() * kFilesPerFolder) {
    const auto writer = files.stage(std::to_string(batch.size()), contents.size()).value();
    writer->append(as_bytes(contents)).value();
    batch.push_back(writer->finish().value());
  }
  files.flush().value();
  for (std::size_t at = 0; at < batch.size(); ++at) {
    files.place(batch[at], {}, folders[at / kFilesPerFolder], fmt::format("file {}.txt", at)).value();
  }
  files.flush().value();
}

void judge_paths() {
  std::string rules;
  for (char letter = 'a'; letter <= 'z'; ++letter) rules += fmt::format("*.x{0}\nname{0}\n/top{0}/\n**/cache/*.{0}\n", letter);
  RuleFilter filter;
  filter.load({rules + "tmp*\nlogs/**\n", ""}).value();
  for (int turn = 0; turn < 1'000'000; ++turn) {
    GABION_CHECK(filter.judge("projects/gabion/docs/guide/sync.txt", false) == Verdict::included, "no rule matches");
  }
}

}  // namespace

int main(int count, char** arguments) {
  const std::size_t total = count > 1 ? parse_u64(arguments[1]).value() : 100'000;
  const test::TempDir root;
  const RealClock clock;
  create_marker(root.path(), "bench").value();
  const auto files = make_linux_files({root.path(), "bench", "bench"}, clock);
  files->check_root().value();
  std::vector<Seen> folders(total / kFilesPerFolder);
  measure(fmt::format("stage and place {} files of 1 kB", total), [&] {
    for (std::size_t at = 0; at < folders.size(); ++at) {
      folders[at] = {std::to_string(at), Kind::folder, files->make_folder({"", Kind::folder, {}}, std::to_string(at)).value()};
    }
    for (std::size_t at = 0; at < folders.size(); at += kFoldersPerFlush) {
      download_into(*files, std::span(folders).subspan(at, std::min(kFoldersPerFlush, folders.size() - at)));
    }
  });
  measure("list and watch them", [&] {
    for (std::size_t at = 0; at < folders.size(); ++at) {
      GABION_CHECK(files->list(folders[at], static_cast<Key>(at)).value().size() == kFilesPerFolder, "all files are listed");
    }
  });
  measure("100000 idle steps", [&] {
    for (int step = 0; step < 100'000; ++step) {
      files->read_ignore_files({}).value();
      files->check_root().value();
      files->take_changes();
      files->flush().value();
      files->tend();
    }
  });
  measure("judge a million paths by 106 rules", judge_paths);
}
