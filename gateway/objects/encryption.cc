#include "gateway/objects/encryption.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::string_view kKeyId = "x-amz-server-side-encryption-aws-kms-key-id";  // the argument's name in errors
constexpr std::string_view kOwnKey = "alias/aws/s3";
constexpr std::size_t kKeyNameMax = 255;
constexpr std::size_t kKeyContextMax = 4 * KiB;

bool may_be_in_key_name(char c) {
  constexpr std::string_view kOthers = "-_./";
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || kOthers.find(c) != kOthers.npos;
}

}  // namespace

Outcome<std::string> parse_key_id(std::string_view id, std::string_view owner) {
  if (id.empty()) return std::string();
  std::string_view name = id;
  if (id.starts_with("arn:")) {
    const auto parts = split(id, ':');  // arn:aws:kms:REGION:ACCOUNT:key/NAME
    if (parts.size() != 6 || parts[2] != "kms") return s3::invalid_argument("Invalid key ARN", kKeyId, id);
    if (!policy::is_account_of(parts[4], owner)) return Failure(s3::kAccessDenied);
    name = parts[5];
    if (!name.starts_with("key/") && !name.starts_with("alias/")) return s3::invalid_argument("Invalid key ARN", kKeyId, id);
  }
  if (name == kOwnKey) return std::string();
  for (const std::string_view prefix : {"key/", "alias/"}) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  }
  if (name.empty() || name.size() > kKeyNameMax || !std::all_of(name.begin(), name.end(), may_be_in_key_name)) {
    return Failure(kNoSuchEncryptionKey, fmt::format("There is no key '{}'.", is_valid_utf8(id) ? id : "?"));
  }
  return std::string(name);
}

bool is_key_context(std::string_view text) {
  if (text.size() > kKeyContextMax) return false;
  boost::json::error_code error;
  const boost::json::value parsed = boost::json::parse(base64_decode(text).value_or(""), error);
  const auto is_text = [](const auto& member) { return member.value().is_string(); };
  return !error && parsed.is_object() && std::ranges::all_of(parsed.get_object(), is_text);
}

std::string arn_of_key(std::string_view region, std::string_view owner, std::string_view name) {
  return fmt::format("arn:aws:kms:{}:{}:{}{}", region, owner, name.empty() ? "" : "key/", name.empty() ? kOwnKey : name);
}

std::shared_ptr<const ObjectEncryption> decode_default_encryption(std::string_view text) {
  auto out = std::make_shared<ObjectEncryption>();
  if (!out->ParseFromString(std::string(text))) out->Clear();
  return out;
}

}  // namespace gabion::gateway::objects
