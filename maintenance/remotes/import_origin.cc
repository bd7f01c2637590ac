#include "maintenance/remotes/import_origin.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::remotes {
namespace {

constexpr std::string_view kImportScheme = "import:";
constexpr std::size_t kOriginMarkDigits = 8;

std::string origin_mark(std::string_view text) {
  return hex_encode(as_bytes(sha256(as_bytes(text)))).substr(0, kOriginMarkDigits);
}

std::string_view without_remote(std::string_view origin) { return origin.substr(origin.find('/') + 1); }

}  // namespace

std::string import_origin(std::string_view remote, std::string_view bucket, std::string_view url, WallMicros created) {
  return fmt::format("{}{}/{} {}{}", kImportScheme, remote, bucket, origin_mark(url),
                     created != 0 ? origin_mark(std::to_string(created)) : "");
}

bool is_same_origin(std::string_view stored, std::string_view origin) {
  const std::size_t marks = origin.rfind(' ') + 1;
  if (stored == origin.substr(0, marks - 1)) return true;  // a stored origin may have only the names
  if (stored.size() < marks + kOriginMarkDigits || !stored.starts_with(origin.substr(0, marks))) return false;
  const std::string_view time = origin.substr(marks + kOriginMarkDigits);
  const std::string_view stored_time = stored.substr(marks + kOriginMarkDigits);
  if (!time.empty() && !stored_time.empty()) return stored_time == time;
  return stored.substr(marks, kOriginMarkDigits) == origin.substr(marks, kOriginMarkDigits);
}

bool is_same_bucket(std::string_view stored, std::string_view origin) {
  if (is_same_origin(stored, origin)) return true;
  stored = without_remote(stored);
  origin = without_remote(origin);
  const std::string_view bucket_and_address = origin.substr(0, origin.rfind(' ') + 1 + kOriginMarkDigits);
  return stored.starts_with(bucket_and_address) && is_same_origin(stored, origin);
}

bool is_import_of(std::string_view stored, std::string_view bucket) {
  const std::string_view rest = without_remote(stored);
  return stored.starts_with(kImportScheme) && rest.substr(0, rest.rfind(' ')) == bucket;
}

}  // namespace gabion::remotes
