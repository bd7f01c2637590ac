// Small helpers over the windows of Win32. For the main thread.
#pragma once

#include <functional>
#include <string>
#include "client/sync/platform/windows/win32.h"
#include "client/sync/tray/windows/resources.h"

namespace gabion::sync::tray {

// The hidden window of the tray, and the messages that it takes.
inline constexpr const wchar_t* kTrayWindowClass = L"GabionSyncTray";
inline constexpr UINT kIconMessage = WM_APP, kOpenMessage = WM_APP + 1, kTasksMessage = WM_APP + 2;

// May be called from any thread. The tray then calls run_posted_tasks().
void post_to_main_thread(std::function<void()> task);
void run_posted_tasks();

// `size` is SM_CXICON or SM_CXSMICON. The icon is never destroyed.
HICON load_icon(const char* name, int size);
// In Explorer. If the folder is gone, the nearest one above it.
void open_folder(std::string path);

// A dialog with IDC_PICTURE, IDC_HEADLINE and IDC_ERROR. Closing only hides it. It must outlive the message loop.
class Dialog {
 public:
  virtual ~Dialog();
  Dialog(const Dialog&) = delete;
  Dialog& operator=(const Dialog&) = delete;

  bool is_visible() const { return IsWindowVisible(window_); }
  // Returns whether the message was for this dialog.
  bool dispatch(MSG& message) const { return IsDialogMessageW(window_, &message); }

 protected:
  Dialog(int resource, const std::string& title);
  virtual void on_command(int control, int event) = 0;
  virtual void on_notice(const NMHDR& /*notice*/) {}

  HWND window() const { return window_; }
  HWND item(int control) const { return GetDlgItem(window_, control); }
  LRESULT send(int control, UINT message, WPARAM number = 0, const void* data = nullptr) const;
  std::string text_of(int control) const;
  void set_text(int control, const std::string& text) const;
  void set_picture(const char* icon) const;
  void set_shown(int control, bool is_shown) const;
  void focus(HWND control) const;
  void raise() const;

 private:
  static INT_PTR CALLBACK on_message(HWND window, UINT message, WPARAM first, LPARAM second);

  HWND window_;
  HFONT headline_font_;
};

}  // namespace gabion::sync::tray
