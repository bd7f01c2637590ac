// How an object is encrypted: always with the tenant's key or a named one (SSE-S3, SSE-KMS), and before that with the client's
// own key if it supplies one (SSE-C). Values and pure functions. Source:
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/serv-side-encryption.html
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/crypto/aead.h"
#include "gateway/objects/encryption.pb.h"
#include "gateway/objects/outcome.h"

namespace gabion::gateway::objects {

// Never stored.
struct CustomerKey {
  CustomerKey() = default;
  SecretKey key;
  std::string md5;  // in base64, as the client sent it
};

// What a write asks for. The default asks for nothing, and gets the bucket's setting.
struct EncryptionChoice {
  enum class Method { bucket_default, tenant_key, named_key };
  EncryptionChoice() = default;
  Method method = Method::bucket_default;
  std::string key_id;  // of a named key, in a form that parse_key_id() accepts
  std::optional<bool> bucket_key;
  std::string context;  // JSON in base64
  std::optional<CustomerKey> customer;
};

// What a version has.
struct Encryption {
  Encryption() = default;  // the tenant's key
  ObjectEncryption stored;
  std::string key_arn;  // of a named key
  std::optional<CustomerKey> customer;
  std::uint32_t part = 0;  // of a multipart upload
  std::string salt;        // of that part
};

// The name of a key of `owner` from NAME, alias/NAME or an ARN. Empty for alias/aws/s3, the tenant's own key.
Outcome<std::string> parse_key_id(std::string_view id, std::string_view owner);
std::string arn_of_key(std::string_view region, std::string_view owner, std::string_view name);
// The content of DOCUMENT_ENCRYPTION. One that cannot be read means the tenant's key.
std::shared_ptr<const ObjectEncryption> decode_default_encryption(std::string_view text);
// Whether the text is a valid encryption context.
bool is_key_context(std::string_view text);

}  // namespace gabion::gateway::objects
