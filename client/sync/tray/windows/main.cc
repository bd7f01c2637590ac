// gabion-sync-tray.exe: it keeps gabion-sync running, shows its status and carries out the user's requests. A second start shows
// the window of the first.
#include <windows.h>
#include <bit>
#include <exception>
#include "client/sync/platform/system.h"
#include "client/sync/tray/commands.h"
#include "client/sync/tray/windows/form_dialog.h"
#include "client/sync/tray/windows/setup_dialog.h"
#include "client/sync/tray/windows/status_dialog.h"
#include "client/sync/tray/windows/tray_icon.h"

namespace gabion::sync::tray {
namespace {

// Each question starts a process.
constexpr UINT kActiveIntervalMs = 1000, kRestingIntervalMs = 5000;
constexpr UINT_PTR kStatusTimer = 1;
constexpr ULONGLONG kRestartIntervalMs = 60'000;

class Tray final : public TrayActions {
 public:
  explicit Tray(bool wants_open) : wants_open_(wants_open) {
    SetWindowLongPtrW(window_, GWLP_USERDATA, reinterpret_cast<LONG_PTR>(this));
  }
  ~Tray() override { SetWindowLongPtrW(window_, GWLP_USERDATA, 0); }

  void run() {
    refresh();
    HANDLE quit = quit_.get();
    while (MsgWaitForMultipleObjectsEx(1, &quit, INFINITE, QS_ALLINPUT, MWMO_INPUTAVAILABLE) == WAIT_OBJECT_0 + 1) {
      for (MSG message; PeekMessageW(&message, nullptr, 0, 0, PM_REMOVE);) {
        if (message.message == WM_QUIT) return;
        if (!form_dialog_.dispatch(message) && !setup_.dispatch(message) && !status_.dispatch(message))
          DispatchMessageW(&message);
      }
    }
  }

  void show_status(Tab tab) override {
    status_.present(tab);
    refresh();
  }
  void show_setup() override { setup_.present(state_); }
  void toggle() override {
    const Toggle toggle = toggle_of(state_);
    if (toggle == Toggle::start) return start_daemon(Start::now, report_and_refresh());
    run_client({toggle == Toggle::pause ? "pause" : "resume"}, "", report_and_refresh());
  }
  void approve_deletions(const std::string& folder) override {
    run_client({"approve-deletes", "--", folder}, "", report_and_refresh());
  }
  void reject_deletions(const std::string& folder) override {
    run_client({"reject-deletes", "--", folder}, "", report_and_refresh());
  }
  void upload_withheld(const std::string& path) override { run_client({"include", "--", path}, "", report_and_refresh()); }
  Forms& forms() override { return forms_; }
  void quit() override { SetEvent(quit_.get()); }

 private:
  static HWND make_window() {
    WNDCLASSW kind{};
    kind.lpfnWndProc = on_message;
    kind.hInstance = GetModuleHandleW(nullptr);
    kind.lpszClassName = kTrayWindowClass;
    RegisterClassW(&kind);
    return CreateWindowW(kTrayWindowClass, L"", WS_POPUP, 0, 0, 0, 0, nullptr, nullptr, kind.hInstance, nullptr);
  }

  static LRESULT CALLBACK on_message(HWND window, UINT message, WPARAM first, LPARAM second) {
    auto* const self = std::bit_cast<Tray*>(GetWindowLongPtrW(window, GWLP_USERDATA));
    switch (self != nullptr ? message : WM_NULL) {
      case kIconMessage: self->icon_.handle(LOWORD(second)); break;
      case kOpenMessage: self->open(); break;
      case kTasksMessage: run_posted_tasks(); break;
      case WM_TIMER: self->refresh(); break;
      case WM_CLOSE: self->quit(); break;
      default: return DefWindowProcW(window, message, first, second);
    }
    return 0;
  }

  void open() {
    wants_open_ = !has_state_;
    if (!has_state_) return;
    if (state_.state == "empty") return show_setup();
    show_status(first_tab(state_));
  }

  CommandDone report_and_refresh() {
    return [this](const CommandResult& result) {
      status_.set_error(result.error);
      if (!result.error.empty() && !status_.is_visible()) show_status(Tab::recent);
      refresh();
    };
  }

  void refresh() {
    if (std::exchange(is_asking_, true)) return;
    run_client({"status", "--json"}, "", [this](const CommandResult& result) { on_status(result); });
  }

  void on_status(const CommandResult& result) {
    is_asking_ = false;
    state_ = parse_status(result.output);
    state_.error = result.error;
    if (!std::exchange(has_state_, true) && !wants_open_ && state_.state == "empty") return PostQuitMessage(0);
    icon_.update();
    if (status_.is_visible()) status_.update();
    const bool is_active = status_.is_visible() || state_.state == "syncing" || state_.state == "scanning";
    SetTimer(window_, kStatusTimer, is_active ? kActiveIntervalMs : kRestingIntervalMs, nullptr);
    // No service manager restarts it.
    if (!state_.running && !state_.folders.empty() && GetTickCount64() >= next_start_ms_) {
      next_start_ms_ = GetTickCount64() + kRestartIntervalMs;
      start_daemon(Start::now, report_and_refresh());
    }
    if (wants_open_) open();
  }

  SyncState state_;
  bool has_state_ = false;
  bool wants_open_;
  bool is_asking_ = false;
  ULONGLONG next_start_ms_ = 0;

  const FileHandle quit_ = open_quit_event();
  HWND window_ = make_window();
  FormDialog form_dialog_;
  Forms forms_{form_dialog_, state_, report_and_refresh()};
  TrayIcon icon_{window_, *this, state_};
  StatusDialog status_{*this, state_};
  SetupDialog setup_{forms_, [this] {
                       start_daemon(Start::also_at_login, report_and_refresh());
                       show_status(Tab::recent);
                     }};
};

int run_tray(const std::vector<std::string>& arguments) {
  const std::string option = arguments.size() == 1 ? arguments.front() : "";
  if (option == "--quit") return SetEvent(open_quit_event().get()) ? 0 : 1;
  if (!arguments.empty() && option != "--autostart") {
    MessageBoxW(nullptr, L"Usage: gabion-sync-tray [--autostart | --quit]", L"Gabion Sync", MB_ICONINFORMATION);
    return 2;
  }
  const FileHandle instance(CreateMutexW(nullptr, FALSE, L"Local\\gabion-sync-tray"));
  if (!instance || GetLastError() == ERROR_ALREADY_EXISTS) {
    AllowSetForegroundWindow(ASFW_ANY);
    if (option.empty()) PostMessageW(FindWindowW(kTrayWindowClass, nullptr), kOpenMessage, 0, 0);
    return 0;
  }
  SetCurrentDirectoryW(with_backslashes(home_directory()).c_str());  // for a relative path in the setup
  OleInitialize(nullptr);
  Tray(option.empty()).run();
  return 0;
}

}  // namespace

}  // namespace gabion::sync::tray

int main(int argc, char** argv) try {
  return gabion::sync::tray::run_tray(gabion::sync::start_process(argc, argv));
} catch (const std::exception& failure) {
  MessageBoxA(nullptr, failure.what(), "Gabion Sync", MB_ICONERROR);
  return 1;
}
