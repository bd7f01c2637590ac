#include "gateway/s3/presigned_exchange.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/aws/checksum.h"

namespace gabion::gateway::s3 {
namespace {

// The signature's own parameters, and headers that are evaluated before the signature is verified or that announce a checksum.
constexpr std::string_view kNeverHoisted[] = {
    "x-amz-algorithm", "x-amz-credential",     "x-amz-date",           "x-amz-expires", "x-amz-signedheaders",
    "x-amz-signature", "x-amz-security-token", "x-amz-content-sha256", "x-amz-trailer", "x-amz-sdk-checksum-algorithm",
    "x-amz-account-id"};
constexpr std::string_view kHoistedGuards[] = {"if-match", "if-none-match", "if-modified-since", "if-unmodified-since",
                                               "if-range", "content-md5"};
constexpr std::string_view kHoistedStandardHeaders[] = {
    "cache-control", "content-disposition", "content-encoding", "content-language", "content-type", "expires", "range"};

bool is_guard_header(std::string_view name) {
  return std::ranges::count(kHoistedGuards, name) != 0 || name.starts_with("x-gabion-if-");
}

// Checksums are left out, because the JavaScript SDK presigns the checksum of an empty body.
bool is_hoistable(std::string_view name) {
  if (name.starts_with("x-amz-")) return std::ranges::count(kNeverHoisted, name) == 0 && checksum_of_header(name) == nullptr;
  return is_guard_header(name) || std::ranges::count(kHoistedStandardHeaders, name) != 0;
}

// Signature Version 2 has its own Expires, and covers the content's type and digest only under their lower-case names.
bool is_header_in_v2(const QueryParameter& parameter, std::string_view name) {
  if (name == "content-type" || name == "content-md5") return parameter.name == name;
  return name != "expires";
}

}  // namespace

S3Result<> PresignedExchange::hoist_headers(const RequestTarget& uri, const Authentication& authentication) {
  const bool is_v2 = authentication.scope.empty();
  for (const QueryParameter& parameter : uri.query) {
    std::string name = to_lower(parameter.name);
    if (!is_hoistable(name) || (is_v2 && !is_header_in_v2(parameter, name))) continue;
    const auto contradicts = [&](const http::Header& sent) { return sent.name == name && sent.value != parameter.value; };
    if (is_guard_header(name) && std::ranges::any_of(inner_.head().headers, contradicts)) {
      return S3Error(kInvalidRequest, parameter.name + " has one value in the presigned URL and another in a header.");
    }
    // Signature Version 2 covers only the first parameter of a name.
    const http::RequestHead& earlier = is_v2 ? head_ : inner_.head();
    if (earlier.find(name) == nullptr) head_.headers.push_back({std::move(name), parameter.value});
  }
  return {};
}

}  // namespace gabion::gateway::s3
