#include "gateway/previews/call_filter.h"

#include <fcntl.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/prctl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>
#include <memory>

#include "common/text.h"
#include "gateway/previews/descriptor.h"

namespace gabion::gateway::previews {
namespace {

constexpr std::string_view kAllowedCalls =
    "read readv pread64 write writev pwrite64 lseek close dup dup2 dup3 ftruncate fsync fdatasync pipe pipe2 eventfd2 "
    "access faccessat faccessat2 stat lstat fstat newfstatat statx statfs fstatfs readlink readlinkat getdents64 getcwd "
    "mkdir mkdirat rmdir unlink unlinkat rename renameat umask "
    "brk mmap mremap munmap mprotect madvise "
    "execve exit exit_group arch_prctl set_tid_address set_robust_list rseq futex sched_yield sched_getaffinity "
    "rt_sigaction rt_sigprocmask rt_sigreturn sigaltstack restart_syscall "
    "poll ppoll select pselect6 nanosleep clock_nanosleep clock_gettime clock_getres gettimeofday time times "
    "getpid getppid gettid getuid geteuid getgid getegid getresuid getresgid getrusage getrandom uname sysinfo";

// These report success and do nothing. LibreOffice does not start unless it can listen for its other instances.
constexpr std::string_view kIgnoredCalls = "bind listen chmod fchmod fchmodat";

struct CallRule {
  std::uint32_t action;
  std::string_view call;
  std::vector<scmp_arg_cmp> conditions;
};

scmp_arg_cmp argument_is(unsigned position, scmp_datum_t value, scmp_datum_t mask = UINT32_MAX) {
  return {position, SCMP_CMP_MASKED_EQ, mask, value};
}

std::vector<CallRule> call_rules() {
  std::vector<CallRule> rules = {
      // Threads share the limits of their process, and end with it.
      {SCMP_ACT_ALLOW, "clone", {argument_is(0, CLONE_THREAD, CLONE_THREAD)}},
      {SCMP_ACT_ALLOW, "prlimit64", {argument_is(0, 0)}},
      {SCMP_ACT_ALLOW, "fallocate", {argument_is(1, 0)}},  // other modes can ignore the limit on a file's size
      {SCMP_ACT_ALLOW, "socket", {argument_is(0, AF_UNIX), argument_is(1, SOCK_STREAM, ~SOCK_CLOEXEC & UINT32_MAX)}},
  };
  // Before its third version, Landlock lets an open that is not for writing truncate the file. musl calls open.
  for (const auto& [call, flags] : {std::pair("open", 1U), std::pair("openat", 2U)}) {
    rules.push_back({SCMP_ACT_ALLOW, call, {argument_is(flags, O_RDONLY, O_ACCMODE | O_TRUNC)}});
    for (const int mode : {O_WRONLY, O_RDWR}) rules.push_back({SCMP_ACT_ALLOW, call, {argument_is(flags, mode, O_ACCMODE)}});
  }
  // Not F_SETOWN, which directs signals to another process.
  for (const int command : {F_DUPFD, F_DUPFD_CLOEXEC, F_GETFD, F_SETFD, F_GETFL, F_SETFL}) {
    rules.push_back({SCMP_ACT_ALLOW, "fcntl", {argument_is(1, command)}});
  }
  for (const std::string_view call : split(kAllowedCalls, ' ')) rules.push_back({SCMP_ACT_ALLOW, call, {}});
  for (const std::string_view call : split(kIgnoredCalls, ' ')) rules.push_back({SCMP_ACT_ERRNO(0), call, {}});
  return rules;
}

}  // namespace

Result<std::vector<sock_filter>> make_call_filter() {
  // A kernel that accepts filters fails only on the null pointer.
  if (::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, nullptr) != 0 && errno != EFAULT) {
    return errno_error(errno, "seccomp filters are not available").as(Errc::denied);
  }
  // ENOSYS makes the C library fall back from newer calls, such as clone3, whose arguments a filter cannot read.
  const std::unique_ptr<void, void (*)(void*)> context(seccomp_init(SCMP_ACT_ERRNO(ENOSYS)), seccomp_release);
  if (!context) return errno_error(ENOMEM, "seccomp_init");
  for (const auto& [action, call, conditions] : call_rules()) {
    const int number = seccomp_syscall_resolve_name(std::string(call).c_str());
    const int added = seccomp_rule_add_array(context.get(), action, number, conditions.size(), conditions.data());
    if (added != 0) return errno_error(-added, "seccomp_rule_add", call);
  }
  TRY(const Descriptor file, Descriptor::in_memory());
  const int exported = seccomp_export_bpf(context.get(), file.number());
  if (exported != 0) return errno_error(-exported, "seccomp_export_bpf");
  TRY(const std::string code, file.read_start(BPF_MAXINSNS * sizeof(sock_filter)));
  std::vector<sock_filter> filter(code.size() / sizeof(sock_filter));
  std::memcpy(filter.data(), code.data(), filter.size() * sizeof(sock_filter));
  return filter;
}

}  // namespace gabion::gateway::previews
