#include "client/sync/mount/fuse_mount.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <spawn.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/vfs.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

#include "client/sync/mount/on_demand.h"

namespace gabion::sync::mount {
namespace {

bool is_dead_mount(const std::string& path) {
  struct statfs drive{};
  return ::statfs(path.c_str(), &drive) != 0 && (errno == ENOTCONN || errno == ECONNABORTED);
}

// Each file that a program has open takes a descriptor here.
void raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

Result<> clear_dead_mount(const std::string& path) {
  if (!is_dead_mount(path)) return {};
  std::string program = "fusermount3", flags = "-uzq", target = path;
  const std::array<char*, 4> arguments{program.data(), flags.data(), target.data(), nullptr};
  pid_t child = 0;
  if (::posix_spawnp(&child, program.c_str(), nullptr, nullptr, arguments.data(), environ) == 0) ::waitpid(child, nullptr, 0);
  if (!is_dead_mount(path)) return {};
  return Error(Errc::unavailable,
               fmt::format("{0} is still mounted by a process that has ended. Run: fusermount3 -uz {0}", path));
}

Result<> prepare_mount_point(const std::string& path) {
  TRY_OK(libfuse().file.check("libfuse3", "files on demand need the package fuse3"));
  TRY_OK(clear_dead_mount(path));
  std::error_code error;
  std::filesystem::create_directories(path, error);
  const bool is_empty = !error && std::filesystem::is_empty(path, error);
  if (error) return Error(Errc::invalid, fmt::format("Cannot use the folder {}: {}.", path, error.message()));
  if (is_empty) return {};
  return Error(Errc::invalid, fmt::format("{} is not empty, and the mount would hide its files. Move them elsewhere.", path));
}

Result<> check_fuse_device() {
  const FileHandle device(::open("/dev/fuse", O_RDWR | O_CLOEXEC));
  if (!device) return errno_error(errno, "Cannot use", "/dev/fuse");
  return {};
}

FuseMount::FuseMount(Volume& volume)
    : volume_(volume),
      context_(new FuseContext{FileSystem(volume), volume.directory(), ::getuid(), ::getgid()}),
      stop_(::eventfd(0, EFD_CLOEXEC)) {}

Result<std::unique_ptr<FuseMount>> FuseMount::start(Volume& volume, const std::string& path) {
  TRY_OK(prepare_mount_point(path));
  TRY_OK(check_fuse_device());
  if (libfuse().new_session == nullptr) return Error(Errc::unavailable, "libfuse3 has no fuse_session_new.");
  raise_descriptor_limit();
  std::unique_ptr<FuseMount> mount(new FuseMount(volume));
  std::string program = "gabion-sync", options = "-odefault_permissions,noatime,fsname=gabion,subtype=gabion";
  std::array<char*, 3> words{program.data(), options.data(), nullptr};
  fuse_args arguments{2, words.data(), 0};
  const fuse_lowlevel_ops operations = fuse_operations();
  mount->session_ = libfuse().new_session(&arguments, &operations, sizeof operations, mount->context_.get());
  libfuse().fuse_opt_free_args(&arguments);
  if (!mount->stop_ || mount->session_ == nullptr || libfuse().fuse_session_mount(mount->session_, path.c_str()) != 0) {
    return Error(Errc::unavailable, fmt::format("Cannot mount {}. It needs fusermount3 from the package fuse3, and a service "
                                                "without NoNewPrivileges. The daemon's log has the cause.",
                                                path));
  }
  mount->is_mounted_ = true;
  mount->thread_ = std::thread([self = mount.get()] { self->serve(); });
  return mount;
}

FuseMount::~FuseMount() {
  if (thread_.joinable()) {
    is_mounted_ = false;
    ::eventfd_write(stop_.get(), 1);
    thread_.join();
    context_.reset();
    libfuse().fuse_session_unmount(session_);
  }
  if (session_ != nullptr) libfuse().fuse_session_destroy(session_);
}

void FuseMount::serve() {
  const int device = libfuse().fuse_session_fd(session_);
  ::fcntl(device, F_SETFL, O_NONBLOCK);
  std::array<pollfd, 2> awaited{{{device, POLLIN, 0}, {stop_.get(), POLLIN, 0}}};
  fuse_buf buffer{};
  while (is_mounted_) {
    const int received = libfuse().fuse_session_receive_buf(session_, &buffer);
    if (received > 0) {
      libfuse().fuse_session_process_buf(session_, &buffer);
    } else if (received == -EAGAIN || received == -EINTR) {
      ::poll(awaited.data(), awaited.size(), -1);
    } else {
      is_mounted_ = false;
    }
  }
  std::free(buffer.mem);
  volume_.signal();
}

}  // namespace gabion::sync::mount
