#include "gateway/aws/claimed_key.h"

#include "gateway/aws/uri.h"

namespace gabion::gateway::s3 {
namespace {

// What is before the separator; nothing where there is none, as it could be anything then.
std::string before(std::string_view text, char separator) {
  const auto end = text.find(separator);
  return end == std::string_view::npos ? std::string() : std::string(text.substr(0, end));
}

}  // namespace

std::string claimed_access_key(const http::RequestHead& head) {
  constexpr std::string_view kCredential = "Credential=", kVersion2 = "AWS ";
  if (const std::string* sent = head.find("authorization")) {
    const std::string_view authorization = *sent;
    if (authorization.starts_with(kVersion2)) return before(authorization.substr(kVersion2.size()), ':');
    const auto at = authorization.find(kCredential);
    return at == std::string_view::npos ? std::string() : before(authorization.substr(at + kCredential.size()), '/');
  }
  const auto target = RequestTarget::parse(head.target);
  if (!target) return {};
  if (const QueryParameter* credential = target->find("X-Amz-Credential")) return before(credential->value, '/');
  const QueryParameter* key = target->find("AWSAccessKeyId");
  return key ? key->value : std::string();
}

std::string loggable_access_key(std::string key, const iam::CredentialSource* known) {
  constexpr std::size_t kKeyIdBytesMax = 20;
  const bool is_id = key.size() <= kKeyIdBytesMax && key.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789") == key.npos;
  return is_id || (known != nullptr && known->find_even_if_suspended(key, {})) ? std::move(key) : std::string();
}

}  // namespace gabion::gateway::s3
