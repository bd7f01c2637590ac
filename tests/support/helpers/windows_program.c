/* Another program on Windows, or its user. tests/support/wine.py builds it.

   hold PATH SHARING    opens the file for writing, prints a line, and ends with its standard input
   trust HEX            adds a certificate to the system's authorities
   texts TITLE          prints the texts in a window
   click TITLE BUTTON
   menu NUMBER          opens the menu of the tray icon, and chooses an item, counted from the bottom */
#include <stdio.h>
#include <windows.h>

static BOOL CALLBACK print_text(HWND control, LPARAM unused) {
  wchar_t text[2048] = L"";
  char bytes[3 * 2048];
  SendMessageW(control, WM_GETTEXT, 2048, (LPARAM)text);
  WideCharToMultiByte(CP_UTF8, 0, text, -1, bytes, sizeof bytes, NULL, NULL);
  if (IsWindowVisible(control) && IsWindowEnabled(control)) puts(bytes);
  return TRUE;
}

static int hold(const wchar_t* path, DWORD sharing) {
  if (CreateFileW(path, GENERIC_WRITE, sharing, NULL, OPEN_EXISTING, 0, NULL) == INVALID_HANDLE_VALUE) return 1;
  puts("open");
  fflush(stdout);
  getchar();
  return 0;
}

static int trust(const wchar_t* digits) {
  BYTE der[4096];
  DWORD size = 0;
  for (unsigned byte; size < sizeof der && swscanf(digits + 2 * size, L"%2x", &byte) == 1;) der[size++] = byte;
  HCERTSTORE store = CertOpenStore(CERT_STORE_PROV_SYSTEM_W, 0, 0, CERT_SYSTEM_STORE_LOCAL_MACHINE, L"Root");
  return !CertAddEncodedCertificateToStore(store, X509_ASN_ENCODING, der, size, CERT_STORE_ADD_ALWAYS, NULL) ||
         !CertCloseStore(store, 0);
}

/* The installer appends a space to its title on some pages. */
static HWND find_window(const wchar_t* title) {
  wchar_t padded[256];
  swprintf(padded, 256, L"%ls ", title);
  HWND window = FindWindowW(NULL, title);
  return window != NULL ? window : FindWindowW(NULL, padded);
}

int wmain(int count, wchar_t** words) {
  if (wcscmp(words[1], L"hold") == 0) return hold(words[2], _wtoi(words[3]));
  if (wcscmp(words[1], L"trust") == 0) return trust(words[2]);
  if (wcscmp(words[1], L"menu") == 0) {
    HWND tray = FindWindowW(L"GabionSyncTray", NULL);
    PostMessageW(tray, WM_APP, 0, WM_CONTEXTMENU);
    for (int steps = _wtoi(words[2]); steps > 0; --steps) PostMessageW(tray, WM_KEYDOWN, VK_UP, 0);
    return tray == NULL || !PostMessageW(tray, WM_CHAR, L'\r', 0);
  }
  HWND window = find_window(words[2]);
  if (wcscmp(words[1], L"click") == 0) {
    HWND button = FindWindowExW(window, NULL, L"Button", words[3]);
    return button == NULL || !PostMessageW(window, WM_COMMAND, GetDlgCtrlID(button), (LPARAM)button);
  }
  if (window != NULL) EnumChildWindows(window, print_text, 0);
  return 0;
}
