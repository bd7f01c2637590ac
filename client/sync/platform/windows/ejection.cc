#include "client/sync/platform/windows/ejection.h"

#include <cfgmgr32.h>

namespace gabion::sync {
namespace {

DWORD CALLBACK on_device_event(HCMNOTIFICATION /*registration*/, void* close, CM_NOTIFY_ACTION action,
                               PCM_NOTIFY_EVENT_DATA /*data*/, DWORD /*size*/) {
  if (action == CM_NOTIFY_ACTION_DEVICEQUERYREMOVE || action == CM_NOTIFY_ACTION_DEVICEREMOVEPENDING ||
      action == CM_NOTIFY_ACTION_DEVICEREMOVECOMPLETE) {
    (*static_cast<std::function<void()>*>(close))();
  }
  return ERROR_SUCCESS;
}

// Wine 8 lacks these functions.
template <class... Arguments>
void call_if_present(const char* name, Arguments... arguments) {
  static auto* const kLibrary = LoadLibraryW(L"cfgmgr32.dll");
  void* const function = reinterpret_cast<void*>(GetProcAddress(kLibrary, name));
  if (function != nullptr) reinterpret_cast<CONFIGRET(WINAPI*)(Arguments...)>(function)(arguments...);
}

}  // namespace

EjectionNotice::EjectionNotice(const FileHandle& file, std::function<void()> close) : close_(std::move(close)) {
  CM_NOTIFY_FILTER filter{};
  filter.cbSize = sizeof filter;
  filter.FilterType = CM_NOTIFY_FILTER_TYPE_DEVICEHANDLE;
  filter.u.DeviceHandle.hTarget = file.get();
  call_if_present("CM_Register_Notification", &filter, &close_, on_device_event, &registration_);
}

EjectionNotice::~EjectionNotice() {
  if (registration_ == nullptr) return;
  call_if_present("CM_Unregister_Notification", registration_);
}

}  // namespace gabion::sync
