#include "server/config/authorization_file.h"

#include <algorithm>

#include "common/text_file.h"

namespace gabion::serve {

Result<std::string> read_authorization(const std::string& file) {
  if (file.empty()) return std::string();
  TRY(std::string text, read_secret_file(file));
  const bool clean = std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c < 0x7f; });
  if (!clean) return Error(Errc::invalid, file + " is not a valid header value: it has characters other than ASCII");
  return text;
}

}  // namespace gabion::serve
