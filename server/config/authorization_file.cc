#include "server/config/authorization_file.h"

#include <algorithm>

#include "common/disk/disk.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kAuthorizationMax = 16 * KiB;

}  // namespace

Result<std::string> read_authorization(const std::string& file) {
  if (file.empty()) return std::string();
  const auto slash = file.rfind('/');
  const std::string folder = slash == std::string::npos ? "." : slash == 0 ? "/" : file.substr(0, slash);
  TRY(const auto disk, PosixDisk::open_root(folder));
  TRY(std::string text, read_file(*disk, slash == std::string::npos ? file : file.substr(slash + 1), kAuthorizationMax));
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) text.pop_back();
  const bool clean = std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c < 0x7f; });
  if (text.empty() || !clean) return Error(Errc::invalid, file + " is not a valid header value");
  return text;
}

}  // namespace gabion::serve
