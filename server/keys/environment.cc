#include "server/keys/environment.h"

#include <fmt/format.h>

#include "common/bytes.h"
#include "common/text_file.h"
#include "common/typed.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kSecretFileMax = 4 * KiB;

}  // namespace

Result<std::optional<std::string>> from_environment(const std::string& name,
                                                    const std::function<const char*(const char*)>& getenv) {
  const char* value = getenv(name.c_str());
  const char* file = getenv((name + "_FILE").c_str());
  if (value != nullptr && file != nullptr) {
    return Error(Errc::invalid, fmt::format("{} and {}_FILE are both set; unset one", name, name));
  }
  if (value != nullptr) {
    const std::string_view text = value;
    return std::optional<std::string>(text.substr(0, text.find_last_not_of("\r\n") + 1));
  }
  if (file == nullptr) return std::optional<std::string>();
  auto text = read_text_file(file, kSecretFileMax);
  if (!text) return text.error().within(fmt::format("{}_FILE", name)).as(Errc::invalid);
  if (strip(*text).empty()) return Error(Errc::invalid, fmt::format("{}_FILE: {} is empty", name, file));
  return std::optional<std::string>(strip(*text));
}

Result<std::optional<std::string>> secret_from_environment(const std::string& name,
                                                           const std::function<const char*(const char*)>& getenv) {
  TRY(auto text, from_environment(name, getenv));
  const char* file = getenv((name + "_FILE").c_str());
  if (file == nullptr) return text;
  const auto secret = secret_of(*text);
  if (!secret) return Error(Errc::invalid, fmt::format("{}_FILE: {} {}", name, file, secret.error().message));
  return text;
}

}  // namespace gabion::serve
