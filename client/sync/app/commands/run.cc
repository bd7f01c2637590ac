// run: the daemon, which with --once ends as soon as every folder is at rest. retry: ends its waits.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/commands/shown_deletions.h"
#include "client/sync/app/display.h"
#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "client/sync/platform/system.h"
#include "common/service_manager.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

constexpr std::chrono::milliseconds kProgressInterval(500);
constexpr std::chrono::milliseconds kLockCheckInterval(3000);
constexpr std::chrono::milliseconds kPollInterval(100);

void tell_service_manager(std::string_view message) {
  if constexpr (!kIsWindows) {
    const Result<> sent = notify_service_manager(message);
    if (!sent) print_error(fmt::format("Cannot notify the service manager: {}.", sent.error().message));
  }
}

Error interrupted() { return {Errc::cancelled, "The sync was interrupted. The next run continues it."}; }

Exit exit_of_folder(const json::value& folder) {
  const std::string state = text_of(folder, "state");
  if (state == "stopped") return text_of(folder, "cause") == "denied" ? Exit::denied : Exit::unavailable;
  if (state == "held") return Exit::held;
  return state == "idle" ? Exit::done : Exit::failed;
}

// Prints how a single sync has ended. Held deletions take precedence, and then the higher status.
Result<Exit> conclude(const Profile& profile, const json::object& status) {
  constexpr std::size_t kPathsShown = 100;
  if (status.at("folders").as_array().empty()) return no_folders();
  note_shown_deletions(profile, status);
  Exit worst = Exit::done;
  for (const json::value& folder : status.at("folders").as_array()) {
    const Exit exit = exit_of_folder(folder);
    worst = exit == Exit::held || worst == Exit::held ? Exit::held : std::max(worst, exit);
    std::FILE* const stream = exit == Exit::done ? stdout : stderr;
    print_line(fmt::format("{}: {}", text_of(folder, "path"), text_of(folder, "message")), stream);
    for (const std::string& line : detail_lines(folder, kPathsShown)) print_line(line, stream);
  }
  return worst;
}

Result<Exit> sync_through_daemon(const Profile& profile) {
  RunDisplay display(real_clock());
  // The daemon may still be starting.
  for (Request request{Request::Command::refresh};; std::this_thread::sleep_for(kPollInterval)) {
    const std::optional<Response> response = ask_daemon(profile, request);
    if (!response && profile.try_lock_daemon()) return interrupted();
    if (!response) continue;
    TRY(const json::object status, *response);
    if (std::exchange(request.command, Request::Command::status) == Request::Command::refresh) continue;
    display.show_progress(status);
    if (!is_busy(status)) return conclude(profile, status);
  }
}

Result<Exit> serve(const Profile& profile, bool once, const Waker& waker, NativeHandle signals, const FileHandle& lock) {
  Folders folders(profile, true, [&waker] { waker.wake(); }, !once);
  // It is closed before the folders are, so that a command waits for the lock rather than for a response.
  TRY(const auto listener, listen_on_channel(profile.state_directory()));
  TRY_OK(folders.reload());
  if (!once) tell_service_manager("READY=1\n");
  RunDisplay display(real_clock());
  for (std::string told;;) {
    const json::object status = folders.status();
    display.show_progress(status);
    if (once && !is_busy(status)) {
      const Result<Exit> exit = conclude(profile, status);
      if (exit) {
        print_line(fmt::format("Sent {}, received {}.", format_size(number_of(status, "sent_bytes")),
                               format_size(number_of(status, "received_bytes"))));
      }
      return exit;
    }
    if (!once) display.show_news(status);
    if (const std::string state = text_of(status, "state"); !once && std::exchange(told, state) != state) {
      if (state == "empty") print_line(no_folders().message);
      tell_service_manager(fmt::format("STATUS={}\n", state));
    }
    const auto [has_signal, has_request] =
        waker.wait(is_busy(status) ? kProgressInterval : kLockCheckInterval, {signals, listener->arrivals()});
    if (has_signal) break;
    // No command could reach this daemon any more, and a second one could start.
    if (is_deleted(lock)) return Error(Errc::cancelled, fmt::format("{} was deleted. Start again.", profile.state_directory()));
    if (!has_request) continue;
    accept_request(*listener, [&](const Request& request, Reply reply) { folders.answer(request, std::move(reply)); });
  }
  if (once) return interrupted();
  tell_service_manager("STOPPING=1\n");
  return Exit::done;
}

}  // namespace

Result<Exit> retry_now(const Profile& profile, const Arguments& /*arguments*/) {
  const std::optional<Response> response = ask_daemon(profile, {Request::Command::refresh});
  if (!response) return Error(Errc::unavailable, "gabion-sync is not running. To sync, run: gabion-sync run");
  TRY_OK(*response);
  print_line("Trying again. \"gabion-sync status\" shows the outcome.");
  return Exit::done;
}

Result<Exit> run_sync(const Profile& profile, const Arguments& arguments) {
  const auto daemon_lock = profile.try_lock_daemon();
  if (!daemon_lock && daemon_lock.error().code != Errc::would_block) return daemon_lock.error();
  if (!daemon_lock && arguments.once) return sync_through_daemon(profile);
  if (!daemon_lock) {
    print_error("gabion-sync is running already. \"gabion-sync status\" shows what it does.");
    return Exit::running;
  }
  TRY(const FileHandle signals, become_daemon());
  const Waker waker;
  for (;;) {
    const auto state_lock = profile.try_lock_state();
    if (state_lock) return serve(profile, arguments.once, waker, signals.get(), *daemon_lock);
    if (state_lock.error().code != Errc::would_block) return state_lock.error();
    if (waker.wait(kPollInterval, {signals.get(), kNoHandle})[0]) return interrupted();
  }
}

}  // namespace gabion::sync::app
