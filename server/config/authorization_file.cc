#include "server/config/authorization_file.h"

#include <algorithm>
#include <cstdlib>

#include "common/text_file.h"

namespace gabion::serve {
namespace {

Result<std::string> read_file_or_variable(const std::string& place) {
  constexpr std::string_view kVariable = "env:";
  if (!place.starts_with(kVariable)) return read_secret_file(place);
  const char* const value = std::getenv(place.c_str() + kVariable.size());
  if (value == nullptr || *value == '\0') return Error(Errc::invalid, place + ": the variable is not set");
  return std::string(value);
}

}  // namespace

Result<std::string> read_authorization(const std::string& file) {
  if (file.empty()) return std::string();
  TRY(std::string text, read_file_or_variable(file));
  const bool clean = std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c < 0x7f; });
  if (!clean) return Error(Errc::invalid, file + " is not a valid header value: it has characters other than ASCII");
  return text;
}

}  // namespace gabion::serve
