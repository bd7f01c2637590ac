#include "gateway/previews/sandbox.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/capability.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "gateway/previews/call_filter.h"
#include "gateway/previews/file_rules.h"

namespace gabion::gateway::previews {
namespace {

constexpr int kNotStarted = 126;  // an exit code
constexpr rlim_t kSandboxOpenFiles = 256;
constexpr std::size_t kMessageBytes = 400;
constexpr int kStopPollMillis = 100;

// Prepared by the parent: until it executes the program, the child shares the server's memory and may only make system calls.
struct Launch {
  std::vector<char*> arguments, variables;
  std::array<int, 3> streams{};
  std::vector<std::pair<int, rlimit>> limits;
  int file_rules = -1;
  sock_fprog filter{};
  pid_t parent = ::getpid();
};

std::vector<char*> null_terminated(const std::vector<std::string>& texts) {
  std::vector<char*> out(texts.size() + 1);
  for (std::size_t i = 0; i < texts.size(); ++i) out[i] = const_cast<char*>(texts[i].c_str());
  return out;
}

// Never above the server's own limit.
std::pair<int, rlimit> lowered_limit(int resource, rlim_t soft, rlim_t grace = 0) {
  rlimit own{};
  ::getrlimit(resource, &own);
  return {resource, {std::min(soft, own.rlim_max), std::min(soft + grace, own.rlim_max)}};
}

void require_step(bool succeeded, const char* step) {
  if (succeeded) return;
  ::syscall(SYS_write, STDERR_FILENO, step, std::strlen(step));
  ::_exit(kNotStarted);
}

void drop_capabilities() {
  require_step(::prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0, "PR_SET_NO_NEW_PRIVS");
  require_step(::prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_CLEAR_ALL, 0L, 0L, 0L) == 0, "PR_CAP_AMBIENT");
  // Other users lose the rest in execve, and the systemd unit denies capset.
  if (::getuid() != 0 && ::geteuid() != 0) return;
  __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
  std::array<__user_cap_data_struct, _LINUX_CAPABILITY_U32S_3> none{};
  require_step(::syscall(SYS_capset, &header, none.data()) == 0, "capset");
}

void confine_and_execute(const Launch& launch) {
  for (int stream = STDERR_FILENO; stream >= 0; --stream) require_step(::dup2(launch.streams[stream], stream) == stream, "dup2");
  require_step(::setsid() >= 0 && ::chdir("/") == 0, "setsid");
  for (int number = 1; number < NSIG; ++number) std::signal(number, SIG_DFL);
  const sigset_t none{};
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  drop_capabilities();
  require_step(::prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && ::getppid() == launch.parent, "PR_SET_PDEATHSIG");
  require_step(::syscall(SYS_landlock_restrict_self, launch.file_rules, 0) == 0, "landlock_restrict_self");
  require_step(::syscall(SYS_close_range, STDERR_FILENO + 1, ~0U, 0) == 0, "close_range");
  for (const auto& [resource, limit] : launch.limits) require_step(::setrlimit(resource, &limit) == 0, "setrlimit");
  require_step(::prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &launch.filter) == 0, "PR_SET_SECCOMP");
  require_step(::execve(launch.arguments[0], launch.arguments.data(), launch.variables.data()) == 0, "execve");
}

// fork() would copy the server's page tables for every picture, and posix_spawn() cannot confine.
Result<pid_t> start_confined(const Launch& launch) {
  sigset_t all, before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);  // the server's handlers must not run in the child
  const pid_t process = ::vfork();                // NOLINT(bugprone-unsafe-functions)
  if (process == 0) confine_and_execute(launch);
  const int cause = errno;
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (process < 0) return errno_error(cause, "vfork");
  return process;
}

// If the machine runs out of memory, the kernel should kill this process and not the server. Best effort.
void offer_to_oom_killer(pid_t process) {
  const std::string path = fmt::format("/proc/{}/oom_score_adj", process);
  if (const auto score = Descriptor::adopt(::open(path.c_str(), O_WRONLY | O_CLOEXEC), path)) score->write_at(0, "1000");
}

Result<int> exit_code_of(int status, const rusage& used, const Program& program) {
  if (WIFEXITED(status)) return WEXITSTATUS(status);
  const int signal = WTERMSIG(status);
  if (signal == SIGXCPU || used.ru_utime.tv_sec + used.ru_stime.tv_sec >= program.processor_time.count()) {
    return Error(Errc::too_large, fmt::format("it needs more than {} s of processor time", program.processor_time.count()));
  }
  if (signal == SIGXFSZ) return Error(Errc::too_large, fmt::format("the result exceeds {} MiB", program.file_bytes / MiB));
  return Error(signal == SIGKILL || signal == SIGTERM ? Errc::unavailable : Errc::corrupt,
               fmt::format("{} was ended by signal {}", program.arguments[0], signal));
}

Result<std::vector<sock_filter>> prepare_confinement(const std::vector<std::string>& private_paths) {
  TRY_OK(landlock_version());
  for (const std::string& path : private_paths) {
    if (!is_readable_in_sandbox(path)) continue;
    return Error(Errc::denied, fmt::format("{} is in a system folder that decoders can read; move it", path));
  }
  return make_call_filter();
}

}  // namespace

Sandbox::Sandbox(Clock& clock, const std::vector<std::string>& private_paths)
    : clock_(clock), filter_(prepare_confinement(private_paths)) {}

Result<void> Sandbox::check() const {
  if (!filter_) return filter_.error().as(Errc::denied);
  if (is_stopped_) return Error(Errc::cancelled, "the server is stopping");
  return {};
}

Result<void> Sandbox::wait_for_exit(int process, Duration timeout) const {
  TRY(const Descriptor handle, Descriptor::adopt(::syscall(SYS_pidfd_open, process, 0), "pidfd_open"));
  pollfd exited{handle.number(), POLLIN, 0};
  for (const TimePoint deadline = clock_.now() + timeout; clock_.now() < deadline;) {
    if (::poll(&exited, 1, kStopPollMillis) > 0) return {};
    TRY_OK(check());
  }
  return Error(Errc::deadline, "the decoder did not finish in time");
}

Result<Finished> Sandbox::run(const Program& program, const Descriptor& input) const {
  TRY_OK(check());
  TRY(const Descriptor output, Descriptor::in_memory());
  TRY(const Descriptor messages, Descriptor::in_memory());
  TRY(const Descriptor file_rules, make_file_rules(program.arguments[0], program.readable, program.scratch));
  Launch launch;
  launch.arguments = null_terminated(program.arguments);
  launch.variables = null_terminated(program.variables);
  launch.streams = {input.number(), output.number(), messages.number()};
  // A core limit of 1, unlike 0, also keeps the user's file from a handler such as systemd-coredump.
  launch.limits = {lowered_limit(RLIMIT_CORE, 1), lowered_limit(RLIMIT_NOFILE, kSandboxOpenFiles),
                   lowered_limit(RLIMIT_CPU, program.processor_time.count(), 2), lowered_limit(RLIMIT_FSIZE, program.file_bytes),
                   lowered_limit(RLIMIT_AS, program.memory_bytes)};
  launch.file_rules = file_rules.number();
  launch.filter = {static_cast<unsigned short>(filter_->size()), const_cast<sock_filter*>(filter_->data())};

  TRY(const pid_t process, start_confined(launch));
  offer_to_oom_killer(process);
  const Result<void> exited = wait_for_exit(process, program.timeout);
  if (!exited) ::kill(process, SIGKILL);
  int status = 0;
  rusage used{};
  while (::wait4(process, &status, 0, &used) < 0) {
    if (errno != EINTR) return errno_error(errno, "wait4");
  }
  TRY_OK(exited);

  Finished finished;
  TRY(finished.exit_code, exit_code_of(status, used, program));
  TRY(finished.messages, messages.read_start(kMessageBytes));
  std::ranges::replace_if(finished.messages, [](char c) { return c < ' ' || c > '~'; }, ' ');
  if (finished.exit_code == kNotStarted) {
    return Error(Errc::denied, fmt::format("{} cannot be confined: {} failed", program.arguments[0], finished.messages));
  }
  TRY(finished.output, output.read_start(program.file_bytes));
  return finished;
}

}  // namespace gabion::gateway::previews
