#include "client/sync/selftest/selftest.h"

#include <fmt/format.h>
#include "client/sync/names.h"
#include "client/sync/selftest/rig.h"
#include "common/rng.h"

namespace gabion::sync::selftest {
namespace {

// It does not depend on the code under test, and does not enter a junction.
bool delete_tree(const std::wstring& path) {
  const DWORD flags = GetFileAttributesW(path.c_str());
  SetFileAttributesW(path.c_str(), FILE_ATTRIBUTE_NORMAL);
  if ((flags & FILE_ATTRIBUTE_DIRECTORY) == 0) return DeleteFileW(path.c_str());
  WIN32_FIND_DATAW entry{};
  const std::wstring prefix = path + L'\\';
  HANDLE search =
      (flags & FILE_ATTRIBUTE_REPARSE_POINT) == 0 ? FindFirstFileW((prefix + L'*').c_str(), &entry) : INVALID_HANDLE_VALUE;
  if (search != INVALID_HANDLE_VALUE) {
    do {
      if (const std::wstring name = entry.cFileName; name != L"." && name != L"..") delete_tree(prefix + name);
    } while (FindNextFileW(search, &entry));
    FindClose(search);
  }
  return RemoveDirectoryW(path.c_str());
}

}  // namespace

Result<bool> run(const std::string& directory, const std::function<void(const std::string&)>& print) {
  const std::string work = join_path(directory, fmt::format("gabion-selftest-{:08x}", SystemRng().below(UINT32_MAX)));
  if (!CreateDirectoryW(literal_path(work).c_str(), nullptr)) return windows_error(GetLastError(), "write to " + directory);
  int passed = 0, failed = 0, skipped = 0;
  for (const Check& check : all_checks()) {
    try {
      Rig rig(join_path(work, std::to_string(passed + failed + skipped)));
      check.run(rig);
      ++passed;
      print(fmt::format("ok       {}", check.claim));
    } catch (const NotChecked& reason) {
      ++skipped;
      print(fmt::format("skipped  {}: {}", check.claim, reason.what()));
    } catch (const std::exception& reason) {
      ++failed;
      print(fmt::format("FAILED   {}: {}", check.claim, reason.what()));
    }
  }
  print(fmt::format("{} passed, {} failed, {} skipped.", passed, failed, skipped));
  if (!delete_tree(literal_path(work))) return windows_error(GetLastError(), "delete " + work);
  return failed + skipped == 0;
}

}  // namespace gabion::sync::selftest
