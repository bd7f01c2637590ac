#include "client/sync/tray/windows/tray_icon.h"

#include <vector>
#include "client/sync/tray/forms.h"
#include "client/sync/tray/summary.h"
#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

constexpr std::size_t kRecentInMenu = 10;
constexpr std::size_t kMenuCharactersMax = 60;

std::wstring cut_to(const std::string& text, std::size_t length) {
  std::wstring units = wide(text);
  if (units.size() <= length) return units;
  return units.substr(0, length - (IS_HIGH_SURROGATE(units[length - 2]) ? 2 : 1)) + L'…';
}

// `out` is filled with zeros.
void copy_text(const std::string& text, std::span<wchar_t> out) { cut_to(text, out.size() - 1).copy(out.data(), out.size() - 1); }

class Menu {
 public:
  ~Menu() { DestroyMenu(top_); }

  void add(const std::string& label, std::function<void()> chosen = nullptr) { add_to(top_, label, std::move(chosen)); }
  void add_separator() const { AppendMenuW(top_, MF_SEPARATOR, 0, nullptr); }

  void add_folders(const std::string& label, const std::vector<ListRow>& rows) {
    if (rows.empty()) return;
    HMENU submenu = CreatePopupMenu();
    for (const ListRow& row : rows) add_to(submenu, row.title, [folder = row.folder] { open_folder(folder); });
    AppendMenuW(top_, MF_POPUP, reinterpret_cast<UINT_PTR>(submenu), wide(label).c_str());
  }

  void run(HWND owner) const {
    POINT pointer{};
    GetCursorPos(&pointer);
    SetForegroundWindow(owner);  // or a click elsewhere does not close it
    const int chosen = TrackPopupMenu(top_, TPM_RETURNCMD | TPM_RIGHTBUTTON, pointer.x, pointer.y, 0, owner, nullptr);
    PostMessageW(owner, WM_NULL, 0, 0);
    if (chosen > 0) actions_.at(chosen - 1)();
  }

 private:
  void add_to(HMENU menu, const std::string& label, std::function<void()> chosen) {
    std::wstring text;
    for (const wchar_t c : cut_to(label, kMenuCharactersMax)) text.append(c == L'&' ? 2 : 1, c);
    AppendMenuW(menu, chosen ? MF_STRING : MF_GRAYED, actions_.size() + 1, text.c_str());
    actions_.push_back(std::move(chosen));
  }

  HMENU top_ = CreatePopupMenu();
  std::vector<std::function<void()>> actions_;
};

}  // namespace

TrayIcon::~TrayIcon() {
  NOTIFYICONDATAW icon = request(0);
  Shell_NotifyIconW(NIM_DELETE, &icon);
}

NOTIFYICONDATAW TrayIcon::request(UINT flags) const {
  NOTIFYICONDATAW data{};
  data.cbSize = sizeof data;
  data.hWnd = window_;
  data.uFlags = flags;
  data.uVersion = NOTIFYICON_VERSION;
  return data;
}

void TrayIcon::update() {
  NOTIFYICONDATAW icon = request(NIF_ICON | NIF_TIP | NIF_MESSAGE);
  icon.uCallbackMessage = kIconMessage;
  icon.hIcon = load_icon(icon_of(state_), SM_CXSMICON);
  copy_text(tr("Gabion Sync: {}", "Gabion 同步：{}", headline_of(state_)), icon.szTip);
  // Explorer forgets the icon when it restarts.
  if (!Shell_NotifyIconW(NIM_MODIFY, &icon) && Shell_NotifyIconW(NIM_ADD, &icon)) Shell_NotifyIconW(NIM_SETVERSION, &icon);
  const Concerns::News news = concerns_.update(state_, static_cast<std::int64_t>(GetTickCount64()) * 1000);
  for (const auto& [id, concern] : news.raised) {
    NOTIFYICONDATAW balloon = request(NIF_INFO);
    balloon.dwInfoFlags = NIIF_WARNING;
    copy_text(tr("Gabion Sync", "Gabion 同步"), balloon.szInfoTitle);
    copy_text(concern.title + "\n" + concern.body, balloon.szInfo);
    Shell_NotifyIconW(NIM_MODIFY, &balloon);
    notified_tab_ = concern.tab;
  }
}

void TrayIcon::handle(UINT event) {
  if (event == WM_CONTEXTMENU) show_menu();
  if (event == NIN_SELECT || event == NIN_KEYSELECT) PostMessageW(window_, kOpenMessage, 0, 0);
  if (event == NIN_BALLOONUSERCLICK) actions_.show_status(notified_tab_);
}

void TrayIcon::show_menu() const {
  Menu menu;
  menu.add(headline_of(state_));
  if (const std::string progress = progress_of(state_); !progress.empty()) menu.add(progress);
  if (is_signed_out(state_)) menu.add(tr("Sign in again…", "重新登录…"), [this] { actions_.forms().sign_in_again(); });
  if (can_retry(state_)) menu.add(tr("Retry now", "立即重试"), [this] { actions_.forms().retry(); });
  for (const Tab tab : {Tab::deletions, Tab::withheld, Tab::conflicts, Tab::problems}) {
    const TabContents contents = contents_of(state_, tab);
    if (!contents.rows.empty()) menu.add(contents.title, [this, tab] { actions_.show_status(tab); });
  }
  menu.add_separator();
  menu.add_folders(tr("Open folder", "打开文件夹"), folder_rows(state_));
  std::vector<ListRow> recent = recent_rows(state_);
  if (recent.size() > kRecentInMenu) recent.resize(kRecentInMenu);
  menu.add_folders(tr("Recent files", "最近的文件"), recent);
  menu.add(tr("Show status", "显示状态"), [this] { actions_.show_status(Tab::recent); });
  if (!state_.folders.empty()) menu.add(label_of(toggle_of(state_)), [this] { actions_.toggle(); });
  menu.add(tr("Add a folder…", "添加文件夹…"), [this] { actions_.show_setup(); });
  menu.add(tr("Limit bandwidth…", "限制带宽…"), [this] { actions_.forms().limit_bandwidth(); });
  menu.add_separator();
  menu.add(tr("Quit and stop syncing", "退出并停止同步"), [this] { actions_.quit(); });
  menu.run(window_);
}

}  // namespace gabion::sync::tray
