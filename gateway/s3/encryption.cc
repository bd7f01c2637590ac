#include "gateway/s3/encryption.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/s3/bucket_documents.h"
#include "gateway/s3/catalog.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kMethod = "x-amz-server-side-encryption";
constexpr std::string_view kKeyId = "x-amz-server-side-encryption-aws-kms-key-id";
constexpr std::string_view kBucketKey = "x-amz-server-side-encryption-bucket-key-enabled";
constexpr std::string_view kKeyContext = "x-amz-server-side-encryption-context";
constexpr std::string_view kOwnKey = "alias/aws/s3";
constexpr std::size_t kKeyNameMax = 255;
constexpr std::size_t kKeyContextMax = 4 * KiB;

S3Error unsupported(std::string_view header, std::string why) {
  return S3Error(kNotImplemented).with("Header", std::string(header)).with("additionalMessage", std::move(why));
}

bool may_be_in_key_name(char c) {
  constexpr std::string_view kOthers = "-_./";
  return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || kOthers.find(c) != kOthers.npos;
}

std::string check_of(const CustomerKey& customer, std::string_view nonce) {
  return hmac_sha256(as_text(customer.key.view()), nonce);
}

S3Result<> check_method(const Request& request, std::string_view method) {
  const std::string* key = request.find_header(kKeyId);
  if (method == "aws:kms:dsse") return unsupported(kMethod, "Data is encrypted by one layer of AES-256-GCM.");
  if (!method.empty() && method != "AES256" && method != "aws:kms") {
    return invalid_argument("The encryption method specified is not supported", kMethod, method);
  }
  if (key && method != "aws:kms") {
    return invalid_argument("Server Side Encryption with AWS KMS managed key requires HTTP header " +
                                        std::string(kMethod) + " : aws:kms", kMethod, method);
  }
  return {};
}

// What the headers say without a key of the client's; nullopt: nothing.
S3Result<std::optional<ObjectEncryption>> read_method(const Request& request, std::string_view owner) {
  const std::string_view method = request.header(kMethod);
  TRY_OK(check_method(request, method));
  if (method.empty()) return std::optional<ObjectEncryption>();
  ObjectEncryption out;
  if (method == "aws:kms") {
    out.set_named_key(true);
    TRY(*out.mutable_key(), parse_key_id(request.header(kKeyId), owner));
  }
  return std::optional(std::move(out));
}

S3Result<> read_key_context(const Request& request, ObjectEncryption& out) {
  const std::string_view text = request.header(kKeyContext);
  if (text.empty()) return {};
  if (!out.named_key()) return invalid_argument("An encryption context requires the method aws:kms", kKeyContext, text);
  if (!is_key_context(text)) {
    return invalid_argument("An encryption context is a JSON object of strings in base64, of 4 KiB at most", kKeyContext, text);
  }
  out.set_context(std::string(text));
  return {};
}

// What cannot be read any more is encrypted as always.
std::shared_ptr<const ObjectEncryption> parse_default(std::string_view text) {
  auto out = std::make_shared<ObjectEncryption>();
  if (!out->ParseFromString(std::string(text))) out->Clear();
  return out;
}

Encryption described(const Service& service, std::string_view owner, ObjectEncryption stored) {
  Encryption out;
  if (stored.named_key()) out.key_arn = arn_of_key(service.options.region, owner, stored.key());
  out.stored = std::move(stored);
  return out;
}

std::string key_above_bucket(std::string_view owner, const Encryption& encryption) {
  return encryption.stored.key().empty() ? std::string(owner) : fmt::format("{}/{}", owner, encryption.stored.key());
}

struct Complaints {
  std::string_view missing, not_needed;
  S3Error wrong;
};

// What is stored, with the client's key that it needs.
S3Result<Encryption> with_customer_key(const Service& service, std::string_view owner, const std::string& stored,
                                       std::optional<CustomerKey> customer, const Complaints& complaints) {
  ObjectEncryption known;
  if (!known.ParseFromString(stored)) return S3Error(kInternalError);
  if (known.nonce().empty() && customer) return S3Error(kInvalidRequest, std::string(complaints.not_needed));
  if (!known.nonce().empty() && !customer) return S3Error(kInvalidRequest, std::string(complaints.missing));
  if (customer && !equal_in_constant_time(check_of(*customer, known.nonce()), known.key_check())) return complaints.wrong;
  Encryption out = described(service, owner, std::move(known));
  out.customer = std::move(customer);
  return out;
}

}  // namespace

task<S3Result<ObjectEncryption>> default_encryption(const Service& service, const Request& request) {
  const auto known = co_await service.documents.find(request.context, request.bucket.record, metadata::DOCUMENT_ENCRYPTION,
                                                     &parse_default);
  if (!known) co_return failure(request, known.error());
  co_return *known ? **known : ObjectEncryption();
}

task<S3Result<Encryption>> choose_encryption(const Service& service, const Request& request) {
  const std::string& owner = request.bucket.record.owner();
  CO_TRY(auto customer, read_customer_key(request, KeyOf::target, service.options.customer_keys_in_clear));
  CO_TRY(auto method, read_method(request, owner));
  if (customer && method) {
    co_return invalid_argument(
        "Server Side Encryption with Customer provided key is incompatible with the encryption method "
        "specified",
        kMethod, request.header(kMethod));
  }
  if (customer) {
    Encryption out;
    CO_CHECK(read_key_context(request, out.stored));
    out.stored.mutable_nonce()->resize(kKeyBytes);
    service.rng.fill(std::as_writable_bytes(std::span(*out.stored.mutable_nonce())));
    out.stored.set_key_check(check_of(*customer, out.stored.nonce()));
    out.customer = std::move(customer);
    co_return out;
  }
  if (!method || method->named_key()) {
    CO_TRY(const ObjectEncryption usual, co_await default_encryption(service, request));
    if (!method) method = usual;
    method->clear_key_id();
    const std::string* const bucket_key = request.find_header(kBucketKey);
    method->set_bucket_key(bucket_key ? equals_ignoring_case(*bucket_key, "true") : usual.bucket_key());
  }
  CO_CHECK(read_key_context(request, *method));
  co_return described(service, owner, *std::move(method));
}

S3Result<Encryption> encryption_of_part(const Service& service, const Request& request, const metadata::Upload& upload,
                                        std::uint32_t part) {
  const Complaints complaints{
      "The multipart upload initiate requested encryption. Subsequent part requests must include the appropriate encryption "
      "parameters.",
      "The multipart upload initiate did not request encryption with a customer-provided key.",
      S3Error(kInvalidRequest, "The provided encryption parameters did not match the ones used originally.")};
  TRY(auto customer, read_customer_key(request, KeyOf::target, service.options.customer_keys_in_clear));
  TRY(Encryption out, with_customer_key(service, request.bucket.record.owner(), upload.attributes().encryption(),
                                        std::move(customer), complaints));
  out.part = part;
  if (out.customer) out.salt = opaque_digest(service.rng);
  return out;
}

S3Result<Encryption> encryption_to_read(const Service& service, const Request& request, const metadata::Version& version,
                                        KeyOf what) {
  if (what == KeyOf::target && request.has_header(kMethod)) {
    return invalid_argument("x-amz-server-side-encryption header is not supported for this operation.",
                            kMethod, request.header(kMethod));
  }
  TRY(auto customer, read_customer_key(request, what, service.options.customer_keys_in_clear));
  if (version.encryption().empty() && !customer) return Encryption();
  const Complaints complaints{"The object was stored using a form of Server Side Encryption. The correct parameters must be "
                              "provided to retrieve the object.",
                              "The encryption parameters are not applicable to this object.", S3Error(kAccessDenied)};
  return with_customer_key(service, request.bucket.record.owner(), version.encryption(), std::move(customer), complaints);
}

Encryption encryption_of(const Service& service, std::string_view owner, const metadata::Version& version) {
  ObjectEncryption stored;
  if (!stored.ParseFromString(version.encryption())) return Encryption();
  return described(service, owner, std::move(stored));
}

void keep_encryption(const Encryption& encryption, metadata::Version& version) {
  if (!encryption.stored.named_key() && encryption.stored.nonce().empty()) version.clear_encryption();
  else version.set_encryption(encryption.stored.SerializeAsString());
}

std::string key_name(const metadata::Bucket& bucket, const Encryption& encryption) {
  return fmt::format("{}#{}", key_above_bucket(bucket.owner(), encryption), bucket.id());
}

bool are_alike(const Encryption& one, std::string_view its_owner, const Encryption& other, std::string_view others_owner) {
  return !one.customer && !other.customer && key_above_bucket(its_owner, one) == key_above_bucket(others_owner, other);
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

S3Result<std::string> parse_key_id(std::string_view id, std::string_view owner) {
  if (id.empty()) return std::string();
  std::string_view name = id;
  if (id.starts_with("arn:")) {
    const auto parts = split(id, ':');  // arn:aws:kms:REGION:ACCOUNT:key/NAME
    if (parts.size() != 6 || parts[2] != "kms") return invalid_argument("Invalid key ARN", kKeyId, id);
    if (parts[4] != owner) return S3Error(kAccessDenied);
    name = parts[5];
    if (!name.starts_with("key/") && !name.starts_with("alias/")) return invalid_argument("Invalid key ARN", kKeyId, id);
  }
  if (name == kOwnKey) return std::string();
  for (const std::string_view prefix : {"key/", "alias/"}) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  }
  if (name.empty() || name.size() > kKeyNameMax || !std::all_of(name.begin(), name.end(), may_be_in_key_name)) {
    return S3Error(kNoSuchEncryptionKey, fmt::format("There is no key '{}'.", is_valid_utf8(id) ? id : "?"));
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

std::string opaque_digest(Rng& rng) {
  std::string out(16, '\0');
  rng.fill(std::as_writable_bytes(std::span(out)));
  return out;
}

}  // namespace gabion::gateway::s3
