#include "client/sync/tray/windows/window.h"

#include <commctrl.h>
#include <bit>
#include <map>
#include <mutex>
#include <vector>

namespace gabion::sync::tray {
namespace {

std::mutex posted_mutex;
std::vector<std::function<void()>> posted_tasks;

}  // namespace

// Through a window, as a message to the thread is lost while a menu is open.
void post_to_main_thread(std::function<void()> task) {
  const std::lock_guard lock(posted_mutex);
  posted_tasks.push_back(std::move(task));
  PostMessageW(FindWindowW(kTrayWindowClass, nullptr), kTasksMessage, 0, 0);
}

void run_posted_tasks() {
  std::unique_lock lock(posted_mutex);
  const auto tasks = std::exchange(posted_tasks, {});
  lock.unlock();
  for (const auto& task : tasks) task();
}

HICON load_icon(const char* name, int size) {
  static std::map<std::pair<std::string, int>, HANDLE> loaded;
  HANDLE& icon = loaded[{name, size}];
  const int pixels = GetSystemMetrics(size);
  if (icon == nullptr) icon = LoadImageW(GetModuleHandleW(nullptr), wide(name).c_str(), IMAGE_ICON, pixels, pixels, 0);
  return static_cast<HICON>(icon);
}

void open_folder(std::string path) {
  const auto is_folder = [&] {
    const DWORD flags = GetFileAttributesW(literal_path(path).c_str());
    return flags != INVALID_FILE_ATTRIBUTES && (flags & FILE_ATTRIBUTE_DIRECTORY) != 0;
  };
  while (path.find('/') != std::string::npos && !is_folder()) path.erase(path.rfind('/'));
  // Without the backslash, the shell would prefer a program NAME.cmd beside the folder.
  ShellExecuteW(nullptr, L"explore", with_backslashes(path.ends_with('/') ? path : path + "/").c_str(), nullptr, nullptr,
                SW_SHOWNORMAL);
}

Dialog::Dialog(int resource, const std::string& title) {
  InitCommonControls();
  window_ = CreateDialogW(GetModuleHandleW(nullptr), MAKEINTRESOURCEW(resource), nullptr, on_message);
  SetWindowTextW(window_, wide(title).c_str());
  SendMessageW(window_, WM_SETICON, ICON_BIG, reinterpret_cast<LPARAM>(load_icon("gabion-sync", SM_CXICON)));
  set_picture("gabion-sync");
  LOGFONTW font{};
  GetObjectW(std::bit_cast<HFONT>(send(IDC_HEADLINE, WM_GETFONT)), sizeof font, &font);
  font.lfHeight = font.lfHeight * 3 / 2;
  font.lfWeight = FW_SEMIBOLD;
  headline_font_ = CreateFontIndirectW(&font);
  send(IDC_HEADLINE, WM_SETFONT, reinterpret_cast<WPARAM>(headline_font_));
  SetWindowLongPtrW(window_, DWLP_USER, reinterpret_cast<LONG_PTR>(this));
}

Dialog::~Dialog() {
  SetWindowLongPtrW(window_, DWLP_USER, 0);
  DestroyWindow(window_);
  DeleteObject(headline_font_);
}

INT_PTR CALLBACK Dialog::on_message(HWND window, UINT message, WPARAM first, LPARAM second) {
  auto* const self = std::bit_cast<Dialog*>(GetWindowLongPtrW(window, DWLP_USER));
  if (self == nullptr) return FALSE;
  if (message == WM_CTLCOLORSTATIC && std::bit_cast<HWND>(second) == self->item(IDC_ERROR)) {
    SetTextColor(std::bit_cast<HDC>(first), RGB(0xC6, 0x28, 0x28));
    SetBkMode(std::bit_cast<HDC>(first), TRANSPARENT);
    return reinterpret_cast<INT_PTR>(GetSysColorBrush(COLOR_BTNFACE));
  }
  if (message == WM_NOTIFY) self->on_notice(*std::bit_cast<const NMHDR*>(second));
  if (message != WM_COMMAND) return FALSE;
  if (LOWORD(first) == IDCANCEL) ShowWindow(window, SW_HIDE);
  self->on_command(LOWORD(first), HIWORD(first));
  return TRUE;
}

LRESULT Dialog::send(int control, UINT message, WPARAM number, const void* data) const {
  return SendMessageW(item(control), message, number, reinterpret_cast<LPARAM>(data));
}

std::string Dialog::text_of(int control) const {
  std::wstring text(GetWindowTextLengthW(item(control)) + 1, L'\0');
  text.resize(GetWindowTextW(item(control), text.data(), static_cast<int>(text.size())));
  return narrow(text);
}

// Setting the same text would flicker, and lose the scroll position.
void Dialog::set_text(int control, const std::string& text) const {
  if (text_of(control) != text) SetWindowTextW(item(control), wide(text).c_str());
}

void Dialog::set_picture(const char* icon) const {
  send(IDC_PICTURE, STM_SETICON, reinterpret_cast<WPARAM>(load_icon(icon, SM_CXICON)));
}

// The access key of a hidden button works unless that is disabled.
void Dialog::set_shown(int control, bool is_shown) const {
  if (!is_shown && GetFocus() == item(control)) SendMessageW(window_, WM_NEXTDLGCTL, 0, FALSE);
  ShowWindow(item(control), is_shown ? SW_SHOWNA : SW_HIDE);
  EnableWindow(item(control), is_shown);
}

void Dialog::focus(HWND control) const { SendMessageW(window_, WM_NEXTDLGCTL, reinterpret_cast<WPARAM>(control), TRUE); }

void Dialog::raise() const {
  ShowWindow(window_, SW_RESTORE);
  SetForegroundWindow(window_);
}

}  // namespace gabion::sync::tray
