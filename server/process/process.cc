#include "server/process/process.h"

#include <fmt/format.h>
#include <sys/resource.h>

#include <boost/asio/signal_set.hpp>
#include <csignal>
#include <cstdlib>

#include "common/log.h"
#include "common/task.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kDescriptorsMin = 128;
constexpr std::size_t kDescriptorsPerDrive = 16;

}  // namespace

Result<void> raise_limits(std::size_t drives) {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
  const std::size_t least = kDescriptorsMin + kDescriptorsPerDrive * drives;
  if (limit.rlim_cur < least) {
    return Error(Errc::invalid,
                 fmt::format("the open file limit is {}, but {} drives need {}: raise the limit (ulimit -n, LimitNOFILE)",
                             limit.rlim_cur, drives, least));
  }
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGXFSZ, SIG_IGN);  // a file size limit shows as an error of the write
  return {};
}

void apply_log_settings(const Config& config) {
  log::set_level(config.log_level);
  if (config.log_format == "json") log::set_format(log::Format::json);
  if (config.log_format == "text") log::set_format(log::Format::text);
}

void end_at_once_when_told() {
  std::signal(SIGTERM, [](int) { std::_Exit(EXIT_SUCCESS); });
  std::signal(SIGINT, [](int) { std::_Exit(EXIT_SUCCESS); });
  std::signal(SIGHUP, SIG_IGN);
}

void wait_for_stop(const std::function<void()>& reload) {
  asio::io_context io(1);
  asio::signal_set signals(io, SIGTERM, SIGINT, SIGHUP);
  std::function<void()> wait = [&] {
    signals.async_wait([&](const boost::system::error_code& error, int signal) {
      if (error) return;
      if (signal == SIGHUP) {
        reload();
        wait();
        return;
      }
      LOG(info, "serve", "stopping", field("signal", signal));
    });
  };
  wait();
  io.run();
  signals.clear();  // or its destructor would restore the default actions
  std::signal(SIGHUP, SIG_IGN);
  std::signal(SIGTERM, [](int) { std::_Exit(EXIT_FAILURE); });
  std::signal(SIGINT, [](int) { std::_Exit(EXIT_FAILURE); });
}

}  // namespace gabion::serve
