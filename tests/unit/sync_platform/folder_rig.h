// A real synced folder, with a clock that the test can advance and system calls that it can take away or interrupt.
#pragma once

#include <fcntl.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <catch2/catch_test_macros.hpp>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <functional>
#include <map>
#include <sstream>

#include "client/sync/names.h"
#include "client/sync/platform/linux/linux_files.h"
#include "client/sync/platform/linux/tree.h"
#include "client/sync/platform/marker.h"
#include "common/text.h"
#include "tests/support/helpers/code_of.h"
#include "tests/support/helpers/temp_dir.h"

template <class T>
struct Catch::StringMaker<gabion::Result<T>> {
  static std::string convert(const gabion::Result<T>& result) { return result ? "success" : result.error().message; }
};

namespace gabion::sync {

namespace fs = std::filesystem;
using namespace std::chrono_literals;
using test::code_of;
using Contents = std::map<std::string, std::string>;

inline constexpr Attributes kOldAttributes{1'600'000'000'123'456'789, false};

// Monotonic time stands still. Wall time starts at the real one, as file times are real.
class AdvancedClock final : public Clock {
 public:
  TimePoint now() const override { return TimePoint(1h + ahead + monotonic_ahead); }
  WallMicros wall() const override { return start_ + static_cast<WallMicros>(ahead / 1us); }
  task<void> sleep(Duration) override { co_return; }
  Duration ahead{}, monotonic_ahead{};

 private:
  WallMicros start_ = RealClock().wall();
};

enum class KernelAge { modern, without_flags, without_links };

class ScriptedCalls final : public SystemCalls {
 public:
  int open_beneath(int folder, const char* path, int flags) override {
    return age == KernelAge::modern ? SystemCalls::open_beneath(folder, path, flags) : fail(ENOSYS);
  }
  int rename(int from_folder, const char* from, int to_folder, const char* to, unsigned flags) override {
    if (age != KernelAge::modern && flags != 0) return fail(EINVAL);
    return interrupted([&] { return SystemCalls::rename(from_folder, from, to_folder, to, flags); });
  }
  int link(int from_folder, const char* from, int to_folder, const char* to) override {
    if (age == KernelAge::without_links) return fail(EPERM);
    return interrupted([&] { return SystemCalls::link(from_folder, from, to_folder, to); });
  }
  int take_read_lease(int file) override {
    if (!has_leases) return fail(EINVAL);
    const int result = SystemCalls::take_read_lease(file);
    if (result == 0 && while_leased) while_leased();
    return result;
  }
  int add_watch(int inotify, const char* path, std::uint32_t mask) override {
    return has_watches ? SystemCalls::add_watch(inotify, path, mask) : fail(ENOSPC);
  }
  // These only count, as a real sync takes long on a busy machine.
  int sync_file(int) override { return ++file_syncs, fail(sync_error); }
  int sync_file_system(int) override { return ++whole_syncs, fail(sync_error); }
  int check_written(int file) override { return write_error != 0 ? fail(write_error) : SystemCalls::check_written(file); }

  KernelAge age = KernelAge::modern;
  bool has_leases = true;
  bool has_watches = true;
  int sync_error = 0;
  int write_error = 0;
  int file_syncs = 0;
  int whole_syncs = 0;
  std::function<void()> while_leased;
  std::function<void()> around_rename;  // before and after each rename or link

 private:
  static int fail(int error) {
    errno = error;
    return error == 0 ? 0 : -1;
  }
  int interrupted(const std::function<int()>& call) const {
    if (around_rename) around_rename();
    const int error = call() == 0 ? 0 : errno;
    if (around_rename) around_rename();
    return fail(error);
  }
};

// While it lives, root has no more rights to files than any user. It gives `folder` to that user.
class OrdinaryUser {
 public:
  explicit OrdinaryUser(const fs::path& folder) {
    if (::geteuid() != 0) return;
    REQUIRE(::lchown(folder.c_str(), kNobody, 0) == 0);
    for (const auto& entry : fs::recursive_directory_iterator(folder)) REQUIRE(::lchown(entry.path().c_str(), kNobody, 0) == 0);
    ::setfsuid(kNobody);
  }
  ~OrdinaryUser() { ::setfsuid(::geteuid()); }

 private:
  static constexpr uid_t kNobody = 65534;
};

inline void write_text(const fs::path& path, const std::string& text) {
  fs::create_directories(path.parent_path());
  std::ofstream(path, std::ios::binary) << text;
}

inline std::string read_text(const fs::path& path) {
  std::ostringstream text;
  text << std::ifstream(path, std::ios::binary).rdbuf();
  return text.str();
}

// The regular files below a folder, without those in its .gabion.
inline Contents contents_of(const fs::path& folder) {
  Contents contents;
  if (!fs::exists(folder)) return contents;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    const std::string path = entry.path().lexically_relative(folder).string();
    if (fs::is_regular_file(entry.symlink_status()) && !path.starts_with(".gabion/")) contents[path] = read_text(entry.path());
  }
  return contents;
}

struct FolderRig {
  explicit FolderRig(KernelAge age = KernelAge::modern) {
    calls.age = age;
    fs::create_directory(root);
    write_text(root / ".gabion/folder-id", "the-id\n");
    restart();
  }

  void restart() {
    files = make_linux_files({root.string(), "the-id", "laptop"}, clock, calls);
    REQUIRE(files->check_root());
  }

  // As a scan sees it now.
  Seen seen(const std::string& path) {
    if (path.empty()) return {"", Kind::folder, {}};
    const Result<std::vector<Entry>> entries = files->list(seen(std::string(parent_path(path))), 0);
    REQUIRE(entries);
    const auto entry = std::ranges::find(*entries, last_name(path), &Entry::name);
    REQUIRE(entry != entries->end());
    return {path, entry->kind, entry->stamp};
  }

  Seen write(const std::string& path, const std::string& text) {
    write_text(root / path, text);
    return seen(path);
  }

  Seen folder(const std::string& path) {
    fs::create_directories(root / path);
    return seen(path);
  }

  Staged download(const std::string& text, const std::string& name = "download") {
    const auto writer = files->stage(name, text.size());
    REQUIRE(writer);
    REQUIRE((*writer)->clear());
    REQUIRE((*writer)->append(as_bytes(text)));
    const Result<Staged> staged = (*writer)->finish();
    REQUIRE(staged);
    return *staged;
  }

  FileHandle open_for_writing(const std::string& path) const {
    FileHandle file(::open((root / path).c_str(), O_WRONLY | O_APPEND | O_CLOEXEC));
    REQUIRE(file);
    return file;
  }

  // As the caller's loop would: it wakes when tend() asks for it.
  void pass(Duration time) {
    const Duration end = clock.ahead + time;
    while (clock.ahead < end) clock.ahead = std::min(end, clock.ahead + files->tend().limit);
    files->tend();
  }

  Contents contents() const { return contents_of(root); }
  fs::path trash_folder() const { return root / ".gabion/trash" / iso_date(clock.wall()).substr(0, 10); }
  Contents trash() const { return contents_of(trash_folder()); }
  unsigned mode(const std::string& path) const { return static_cast<unsigned>(fs::status(root / path).permissions()); }

  test::TempDir temp;
  fs::path outside = temp.path();
  fs::path root = outside / "synced";
  AdvancedClock clock;
  ScriptedCalls calls;
  std::unique_ptr<LocalFiles> files;
};

}  // namespace gabion::sync
