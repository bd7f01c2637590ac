#include "client/sync/tray/tray.h"

#include <utility>

#include "client/sync/tray/keeping.h"

namespace gabion::sync::tray {
namespace {

// Each question starts a process.
constexpr guint kActiveIntervalMs = 1000;
constexpr guint kRestingIntervalMs = 5000;

}  // namespace

Tray::Tray(GApplication* application, const std::string& icons)
    : application_(application),
      indicator_(*this, icons, [this](Keeping how) { change_keeping(how); }),
      status_(*this),
      setup_(forms_,
             [this] {
               start_daemon(Start::also_at_login, report_and_refresh());
               show_status(Tab::recent);
             }),
      notifier_(application) {
  refresh();
}

void Tray::open() {
  wants_open_ = !has_state_;
  if (!has_state_) return;
  if (state_.state == "empty") return show_setup();
  show_status(first_tab(state_));
}

void Tray::show_status(Tab tab) {
  status_.show(state_);
  status_.present(tab);
  refresh();
}

CommandDone Tray::report_and_refresh() {
  return [this](const CommandResult& result) {
    status_.show_error(result.error);
    if (!result.error.empty() && !status_.is_visible()) show_status(Tab::recent);
    refresh();
  };
}

void Tray::toggle() {
  const Toggle toggle = toggle_of(state_);
  if (toggle == Toggle::start) return start_daemon(Start::now, report_and_refresh());
  run_client({toggle == Toggle::pause ? "pause" : "resume"}, "", report_and_refresh());
}

void Tray::approve_deletions(const std::string& folder) {
  run_client({"approve-deletes", "--", folder}, "", report_and_refresh());
}

void Tray::reject_deletions(const std::string& folder) { run_client({"reject-deletes", "--", folder}, "", report_and_refresh()); }

void Tray::upload_withheld(const std::string& path) { run_client({"include", "--", path}, "", report_and_refresh()); }

void Tray::change_keeping(Keeping how) {
  std::vector<std::string> command = ask_for_keeping(how, state_);
  if (!command.empty()) run_client(std::move(command), "", report_and_refresh());
}

void Tray::refresh() {
  if (std::exchange(is_asking_, true)) return;
  if (timer_ != 0) g_source_remove(std::exchange(timer_, 0));
  run_client({"status", "--json"}, "", [this](const CommandResult& result) { on_status(result); });
}

void Tray::on_status(const CommandResult& result) {
  is_asking_ = false;
  const std::string former = state_.state;
  state_ = parse_status(result.output);
  state_.error = result.error;
  const bool is_first = !std::exchange(has_state_, true);
  if (is_first && !wants_open_ && state_.state == "empty") return quit();

  indicator_.show(state_);
  notifier_.show(state_);
  if (status_.is_visible()) status_.show(state_);
  const bool is_active =
      status_.is_visible() || state_.state != former || state_.state == "syncing" || state_.state == "scanning";
  const auto on_timer = [](gpointer data) -> gboolean {
    auto* tray = static_cast<Tray*>(data);
    tray->timer_ = 0;
    tray->refresh();
    return G_SOURCE_REMOVE;
  };
  timer_ = g_timeout_add(is_active ? kActiveIntervalMs : kRestingIntervalMs, on_timer, this);
  if (is_first && !state_.running && !state_.folders.empty()) start_daemon(Start::now, report_and_refresh());
  if (wants_open_) open();
}

}  // namespace gabion::sync::tray
