#include "gateway/objects/names.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/identity.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::size_t kBucketNameMin = 3;
constexpr std::size_t kBucketNameMax = 63;
constexpr std::size_t kLegacyNameMax = 255;
constexpr std::size_t kTenantNameMin = 3;
constexpr std::size_t kTenantNameMax = 63;
constexpr std::string_view kReservedPrefixes[] = {"xn--", "sthree-", "amzn-s3-demo-"};
constexpr std::string_view kReservedSuffixes[] = {"-s3alias", "--ol-s3", ".mrap", "--x-s3", "--table-s3"};

bool is_lower_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

bool is_tenant_name(std::string_view name) {
  return name.size() >= kTenantNameMin && name.size() <= kTenantNameMax &&
         std::all_of(name.begin(), name.end(), [](char c) { return is_lower_or_digit(c) || c == '-'; });
}

bool looks_like_ipv4(std::string_view name) {
  const auto labels = split(name, '.');
  return labels.size() == 4 && std::all_of(labels.begin(), labels.end(), [](std::string_view label) {
           return !label.empty() && label.size() <= 3 &&
                  std::all_of(label.begin(), label.end(), [](char c) { return c >= '0' && c <= '9'; });
         });
}

bool is_reserved(std::string_view name) {
  for (const auto prefix : kReservedPrefixes) {
    if (name.starts_with(prefix)) return true;
  }
  for (const auto suffix : kReservedSuffixes) {
    if (name.ends_with(suffix)) return true;
  }
  return name == "minio";
}

}  // namespace

bool is_valid_bucket_name(std::string_view name) {
  if (name.size() < kBucketNameMin || name.size() > kBucketNameMax) return false;
  if (!is_lower_or_digit(name.front()) || !is_lower_or_digit(name.back())) return false;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const char c = name[i];
    if (!is_lower_or_digit(c) && c != '.' && c != '-') return false;
    if (c == '.' && (name[i - 1] == '.' || name[i - 1] == '-' || name[i + 1] == '-')) return false;
  }
  return !looks_like_ipv4(name) && !is_reserved(name);
}

bool is_addressable_bucket_name(std::string_view name) {
  const std::size_t colon = name.find(':');
  if (colon != std::string_view::npos) {
    if (!is_tenant_name(name.substr(0, colon))) return false;
    name.remove_prefix(colon + 1);
  }
  if (name.empty() || name.size() > kLegacyNameMax) return false;
  return std::all_of(name.begin(), name.end(), [](char c) {
    return is_lower_or_digit(c) || (c >= 'A' && c <= 'Z') || c == '.' || c == '-' || c == '_';
  });
}

BucketName parse_bucket_name(std::string_view name, std::string_view own_tenant) {
  const std::size_t colon = name.find(':');
  if (colon == std::string_view::npos) return {own_tenant, name};
  return {name.substr(0, colon), name.substr(colon + 1)};
}

std::string bucket_record(const iam::CredentialSource& tenants, const BucketName& name) {
  std::string names = tenants.traits(name.tenant).names;
  const bool is_ambiguous = name.bucket.starts_with('$') || name.bucket.find(':') != std::string_view::npos;
  if (names == iam::kDefaultTenant && !is_ambiguous) return std::string(name.bucket);
  return names.append(":").append(name.bucket);
}

BucketRef BucketRef::parse(std::string_view text) {
  const BucketName name = parse_bucket_name(text, {});
  return {std::string(name.tenant), std::string(name.bucket)};
}

bool climbs_out(std::string_view key) {
  if (key.find("..") == std::string_view::npos) return false;
  int depth = 0;
  for (const std::string_view segment : split(key, '/')) {
    if (segment == "..") --depth;
    else if (segment != ".") ++depth;
    if (depth < 0) return true;
  }
  return false;
}

Outcome<> check_key(std::string_view key) {
  if (key.find('\0') != std::string_view::npos || !is_valid_utf8(key)) return Failure(s3::kInvalidURI);
  if (key.size() > kKeyBytesMax) {
    return Failure(s3::kKeyTooLongError)
        .with("Size", std::to_string(key.size()))
        .with("MaxSizeAllowed", std::to_string(kKeyBytesMax));
  }
  return {};
}

}  // namespace gabion::gateway::objects
