#include "gateway/s3/encryption.h"

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kMethod = "x-amz-server-side-encryption";
constexpr std::string_view kKeyId = "x-amz-server-side-encryption-aws-kms-key-id";
constexpr std::string_view kBucketKey = "x-amz-server-side-encryption-bucket-key-enabled";
constexpr std::string_view kKeyContext = "x-amz-server-side-encryption-context";

S3Result<> check_method(const Request& request, std::string_view method) {
  const std::string* key = request.find_header(kKeyId);
  if (method == "aws:kms:dsse") {
    return S3Error(kNotImplemented, "x-amz-server-side-encryption: aws:kms:dsse is not supported. Use aws:kms or AES256.")
        .with("Header", std::string(kMethod));
  }
  if (!method.empty() && method != "AES256" && method != "aws:kms") {
    return invalid_argument("The encryption method specified is not supported", kMethod, method);
  }
  if (key && method != "aws:kms") {
    return invalid_argument("Server Side Encryption with AWS KMS managed key requires HTTP header " +
                                        std::string(kMethod) + " : aws:kms", kMethod, method);
  }
  return {};
}

constexpr ErrorCode kInvalidAlgorithm{"InvalidEncryptionAlgorithmError", 400,
                                      "The Encryption request you specified is not valid. Supported value: AES256."};

struct Names {
  std::string_view algorithm, key, md5;
};
constexpr Names kOfTarget{"x-amz-server-side-encryption-customer-algorithm", "x-amz-server-side-encryption-customer-key",
                          "x-amz-server-side-encryption-customer-key-md5"};
constexpr Names kOfSource{"x-amz-copy-source-server-side-encryption-customer-algorithm",
                          "x-amz-copy-source-server-side-encryption-customer-key",
                          "x-amz-copy-source-server-side-encryption-customer-key-md5"};

// The value of a key's header is in no error.
S3Error invalid_customer_key(std::string message) {
  return S3Error(kInvalidArgument, std::move(message)).with("ArgumentName", std::string(kMethod));
}

S3Error incomplete_customer_key(std::string_view missing) {
  return invalid_customer_key(
      std::string("Requests specifying Server Side Encryption with Customer provided keys must provide ").append(missing));
}

}  // namespace

S3Result<std::optional<CustomerKey>> read_customer_key(const Service& service, const Request& request, KeyOf what) {
  const Names& names = what == KeyOf::target ? kOfTarget : kOfSource;
  const std::string* algorithm = request.find_header(names.algorithm);
  const std::string* key = request.find_header(names.key);
  const std::string* md5 = request.find_header(names.md5);
  if (!algorithm && !key && !md5) return std::optional<CustomerKey>();
  if (!service.options.customer_keys_in_clear && !request.head.encrypted) {
    return S3Error(kInvalidRequest, "Requests specifying Server Side Encryption with Customer provided keys must be made over a "
                                    "secure connection.");
  }
  if (!algorithm) return incomplete_customer_key("a valid encryption algorithm.");
  if (*algorithm != "AES256") {
    return S3Error(kInvalidAlgorithm)
        .with("ArgumentName", std::string(kMethod))
        .with("ArgumentValue", *algorithm);
  }
  if (!key) return incomplete_customer_key("an appropriate secret key.");
  if (!md5) return incomplete_customer_key("the client calculated MD5 of the secret key.");
  const auto raw = base64_decode(*key);
  if (!raw || raw->size() != kKeyBytes) {
    return invalid_customer_key("The secret key was invalid for the specified algorithm.");
  }
  Digest digest(DigestKind::md5);
  digest.update(as_bytes(*raw));
  if (base64_encode(as_bytes(digest.finish())) != *md5) {
    return invalid_customer_key("The calculated MD5 hash of the key did not match the hash that was provided.");
  }
  CustomerKey out;
  out.key = *SecretKey::from_raw(*raw);
  out.md5 = *md5;
  return std::optional(std::move(out));
}

S3Result<std::optional<CustomerKey>> read_key_to_read(const Service& service, const Request& request) {
  if (request.has_header(kMethod)) {
    return invalid_argument("x-amz-server-side-encryption header is not supported for this operation.",
                            kMethod, request.header(kMethod));
  }
  return read_customer_key(service, request, KeyOf::target);
}

S3Result<objects::EncryptionChoice> read_encryption(const Service& service, const Request& request) {
  using Method = objects::EncryptionChoice::Method;
  objects::EncryptionChoice out;
  const std::string_view method = request.header(kMethod);
  if (!method.empty() && request.has_header(kOfTarget.key)) {
    return invalid_argument(
        "Server Side Encryption with Customer provided key is incompatible with the encryption method specified", kMethod,
        method);
  }
  TRY(out.customer, read_customer_key(service, request, KeyOf::target));
  TRY_OK(check_method(request, method));
  if (!method.empty()) out.method = method == "aws:kms" ? Method::named_key : Method::tenant_key;
  out.key_id = request.header(kKeyId);
  if (const std::string* bucket_key = request.find_header(kBucketKey)) out.bucket_key = equals_ignoring_case(*bucket_key, "true");
  out.context = request.header(kKeyContext);
  return out;
}

void set_encryption_headers(Request& request, const Encryption& encryption) {
  http::Exchange& exchange = request.exchange;
  if (encryption.customer) {
    exchange.set_header("x-amz-server-side-encryption-customer-algorithm", "AES256");
    exchange.set_header("x-amz-server-side-encryption-customer-key-MD5", encryption.customer->md5);
    return;
  }
  if (!encryption.stored.nonce().empty()) return;
  exchange.set_header(kMethod, encryption.stored.named_key() ? "aws:kms" : "AES256");
  if (!encryption.stored.named_key()) return;
  exchange.set_header(kKeyId, encryption.key_arn);
  if (encryption.stored.bucket_key()) exchange.set_header(kBucketKey, "true");
  // It is confirmed to who sends it, and told to nobody else.
  const std::string& context = encryption.stored.context();
  if (!context.empty() && request.header(kKeyContext) == context) exchange.set_header(kKeyContext, context);
}

}  // namespace gabion::gateway::s3
