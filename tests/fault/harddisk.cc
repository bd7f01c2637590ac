// harddisk shows the file "disk" over FUSE, keeps its bytes in memory, and answers as slowly as a hard disk would. A loop device
// and a real file system go on top (see hard_disk.py).
//
//   harddisk MOUNT_POINT
//
// The model has one arm, serves requests in their order, and transfers 150 MB/s. A read costs a seek of 8 ms unless it begins
// close to the end of the last one. Writes wait in a cache until a flush, or until it is full; the arm then visits their places
// in one sweep, at 8 ms for the first and 4 ms for each further one.
//
// Reading the file "control" gives counters. Writing a number to it multiplies all waiting by that; at first it is 0.
#define FUSE_USE_VERSION 31
#include <fuse3/fuse.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <map>
#include <sstream>
#include <string>
#include <thread>

namespace {

using Milliseconds = std::chrono::duration<double, std::milli>;

constexpr off_t kDiskBytes = off_t{64} << 30;
constexpr off_t kCloseBytes = 256 << 10;
constexpr off_t kCacheBytes = 32 << 20;
constexpr Milliseconds kSeek{8}, kSweepStep{4};
constexpr Milliseconds kCacheLead{50};  // by which writes may run ahead of the platter
constexpr Milliseconds kReadLead{7};    // by which the drive reads on while it waits for the next request

Milliseconds transfer_time(off_t bytes) { return Milliseconds(static_cast<double>(bytes) / 150e3); }

class Model {
 public:
  void read(off_t offset, off_t bytes) {
    read_bytes_ += bytes;
    const bool follows = std::abs(offset - arm_) <= kCloseBytes;
    read_seeks_ += follows ? 0 : 1;
    occupy(transfer_time(bytes) + (follows ? Milliseconds(0) : kSeek), follows ? kReadLead : Milliseconds(0));
    arm_ = offset + bytes;
    wait(Milliseconds(0));
  }

  void write(off_t offset, off_t bytes) {
    if (cached_bytes_ >= kCacheBytes) sweep();
    cached_[offset] = std::max(cached_[offset], offset + bytes);
    cached_bytes_ += bytes;
    written_bytes_ += bytes;
    occupy(transfer_time(bytes));
    wait(kCacheLead);
  }

  void flush() {
    ++flushes_;
    sweep();
    wait(Milliseconds(0));
  }

  void set_slowdown(double factor) { slowdown_ = factor; }

  std::string counters() const {
    std::ostringstream out;
    out << std::fixed << "seeks=" << read_seeks_ + write_seeks_ << " read_seeks=" << read_seeks_ << " flushes=" << flushes_
        << " read_bytes=" << read_bytes_ << " written_bytes=" << written_bytes_ << " disk_ms=" << busy_.count();
    return out.str();
  }

 private:
  static Milliseconds now() { return std::chrono::steady_clock::now().time_since_epoch(); }

  void sweep() {
    bool is_first = true;
    for (const auto& [from, to] : cached_) {
      if (is_first || from > arm_ + kCloseBytes) {
        ++write_seeks_;
        occupy(is_first ? kSeek : kSweepStep);
      }
      arm_ = is_first ? to : std::max(arm_, to);
      is_first = false;
    }
    cached_.clear();
    cached_bytes_ = 0;
  }

  void occupy(Milliseconds time, Milliseconds lead = Milliseconds(0)) {
    busy_ += time;
    idle_at_ = std::max(idle_at_, now() - lead * slowdown_) + time * slowdown_;
  }

  void wait(Milliseconds lead) const { std::this_thread::sleep_for(idle_at_ - lead * slowdown_ - now()); }

  std::map<off_t, off_t> cached_;  // the ends of writes, by their starts
  off_t arm_ = 0, cached_bytes_ = 0, read_bytes_ = 0, written_bytes_ = 0;
  long read_seeks_ = 0, write_seeks_ = 0, flushes_ = 0;
  Milliseconds busy_{0}, idle_at_{0};
  double slowdown_ = 0;
};

Model model;
int image = -1;

bool is_control(const char* path) { return std::string_view(path) == "/control"; }
int count_or_error(ssize_t count) { return count < 0 ? -errno : static_cast<int>(count); }

int do_getattr(const char* path, struct stat* st, fuse_file_info*) {
  const std::string_view name(path);
  if (name != "/" && name != "/disk" && !is_control(path)) return -ENOENT;
  *st = {};
  st->st_mode = name == "/" ? S_IFDIR | 0700 : S_IFREG | 0600;
  st->st_nlink = 1;
  st->st_size = name == "/disk" ? kDiskBytes : 0;
  return 0;
}

int do_open(const char*, fuse_file_info* info) {
  info->direct_io = 1;
  return 0;
}

int do_read(const char* path, char* into, std::size_t length, off_t offset, fuse_file_info*) {
  if (is_control(path)) return offset == 0 ? static_cast<int>(model.counters().copy(into, length)) : 0;
  model.read(offset, static_cast<off_t>(length));
  return count_or_error(pread(image, into, length, offset));
}

int do_write(const char* path, const char* from, std::size_t length, off_t offset, fuse_file_info*) {
  if (is_control(path)) {
    model.set_slowdown(std::strtod(std::string(from, length).c_str(), nullptr));
    return static_cast<int>(length);
  }
  model.write(offset, static_cast<off_t>(length));
  return count_or_error(pwrite(image, from, length, offset));
}

int do_fsync(const char*, int, fuse_file_info*) {
  model.flush();
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 2) {
    std::fprintf(stderr, "usage: harddisk MOUNT_POINT\n");
    return 64;
  }
  image = memfd_create("harddisk", 0);
  if (image < 0 || ftruncate(image, kDiskBytes) != 0) {
    std::perror("harddisk");
    return 71;
  }
  fuse_operations table{};
  table.getattr = do_getattr;
  table.open = do_open;
  table.read = do_read;
  table.write = do_write;
  table.fsync = do_fsync;
  char foreground[] = "-f", one_thread[] = "-s";
  char* arguments[] = {argv[0], argv[1], foreground, one_thread, nullptr};
  return fuse_main(4, arguments, &table, nullptr);
}
