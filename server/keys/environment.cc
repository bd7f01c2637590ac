#include "server/keys/environment.h"

#include <fmt/format.h>

#include <fstream>
#include <iterator>

#include "common/bytes.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kSecretFileMax = 4 * KiB;

std::string without_newline(std::string text) {
  while (!text.empty() && (text.back() == '\n' || text.back() == '\r')) text.pop_back();
  return text;
}

}  // namespace

Result<std::optional<std::string>> from_environment(const std::string& name,
                                                    const std::function<const char*(const char*)>& getenv) {
  const char* value = getenv(name.c_str());
  const char* file = getenv((name + "_FILE").c_str());
  if (value != nullptr && file != nullptr) {
    return Error(Errc::invalid, fmt::format("{} and {}_FILE are both set; unset one", name, name));
  }
  if (value != nullptr) return std::optional<std::string>(value);
  if (file == nullptr) return std::optional<std::string>();
  std::ifstream in(file, std::ios::binary);
  if (!in) return Error(Errc::invalid, fmt::format("{}_FILE: {} cannot be read", name, file));
  std::string text((std::istreambuf_iterator<char>(in)), {});
  if (text.size() > kSecretFileMax) return Error(Errc::invalid, fmt::format("{}_FILE: {} is too large", name, file));
  return std::optional<std::string>(without_newline(std::move(text)));
}

}  // namespace gabion::serve
