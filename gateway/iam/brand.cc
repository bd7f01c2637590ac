#include "gateway/iam/brand.h"

#include <utility>

#include "common/bytes.h"
#include "common/encoding.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::string_view kLogoUrlPrefix = "data:image/png;base64,", kPngSignature = "\x89PNG\r\n\x1a\n";
constexpr std::size_t kLogoBytesMax = 24 * KiB;  // every change of an account writes the tenant's record

}  // namespace

boost::json::object brand_json(const Tenant& tenant) {
  const std::string& logo = tenant.web().logo();
  boost::json::object out;
  out["name"] = tenant.web().display_name();
  out["logo"] = logo.empty() ? std::string() : std::string(kLogoUrlPrefix) + base64_encode(as_bytes(logo));
  return out;
}

Result<std::string> parse_logo(std::string_view url) {
  if (url.empty()) return std::string();
  auto file = url.starts_with(kLogoUrlPrefix) ? base64_decode(url.substr(kLogoUrlPrefix.size())) : std::nullopt;
  if (!file || !file->starts_with(kPngSignature) || file->size() > kLogoBytesMax) {
    return Error(Errc::invalid, "The logo must be a data URL with a PNG file of at most 24 KiB.");
  }
  return *std::move(file);
}

}  // namespace gabion::gateway::iam
