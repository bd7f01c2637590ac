#include "gateway/objects/rules/key_choice.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "gateway/objects/rules/catalog.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::string_view kKeyContext = "x-amz-server-side-encryption-context";  // the argument's name in errors

std::string check_of(const CustomerKey& customer, std::string_view nonce) {
  return hmac_sha256(as_text(customer.key.view()), nonce);
}

Outcome<> set_key_context(const std::string& text, ObjectEncryption& out) {
  if (text.empty()) return {};
  if (!out.named_key()) return s3::invalid_argument("An encryption context requires the method aws:kms", kKeyContext, text);
  if (!is_key_context(text)) {
    return s3::invalid_argument("An encryption context is a JSON object of strings in base64, of 4 KiB at most", kKeyContext,
                                text);
  }
  out.set_context(text);
  return {};
}

Encryption described(const Backend& backend, std::string_view owner, ObjectEncryption stored) {
  Encryption out;
  if (stored.named_key()) out.key_arn = arn_of_key(backend.options.region, owner, stored.key());
  out.stored = std::move(stored);
  return out;
}

std::string key_above_bucket(std::string_view owner, const Encryption& encryption) {
  return encryption.stored.key().empty() ? std::string(owner) : fmt::format("{}/{}", owner, encryption.stored.key());
}

struct Complaints {
  std::string_view missing, not_needed;
  Failure wrong;
};

// What is stored, with the client's key that it needs.
Outcome<Encryption> with_customer_key(const Backend& backend, std::string_view owner, const std::string& stored,
                                      std::optional<CustomerKey> customer, const Complaints& complaints) {
  ObjectEncryption known;
  if (!known.ParseFromString(stored)) return Failure(s3::kInternalError);
  if (known.nonce().empty() && customer) return Failure(s3::kInvalidRequest, std::string(complaints.not_needed));
  if (!known.nonce().empty() && !customer) return Failure(s3::kInvalidRequest, std::string(complaints.missing));
  if (customer && !equal_in_constant_time(check_of(*customer, known.nonce()), known.key_check())) return complaints.wrong;
  Encryption out = described(backend, owner, std::move(known));
  out.customer = std::move(customer);
  return out;
}

task<Outcome<Encryption>> encryption_of_edit(const Backend& backend, const Call& call, const std::string& key,
                                             const EncryptionChoice& choice) {
  CO_TRY(const auto replaced, co_await current_version(backend, call, key));
  Encryption kept = replaced ? describe_encryption(backend, call.bucket.record.owner(), *replaced) : Encryption();
  if (!kept.stored.key().empty()) co_return kept;
  co_return co_await choose_encryption(backend, call, choice);
}

}  // namespace

task<Outcome<Encryption>> choose_encryption(const Backend& backend, const Call& call, const EncryptionChoice& choice) {
  using Method = EncryptionChoice::Method;
  const metadata::Bucket& bucket = call.bucket.record;
  if (choice.customer && metadata::is_disk(bucket.id())) {
    co_return Failure(kNotOnDisks, "Files of a disk cannot be encrypted with a customer-provided key.");
  }
  ObjectEncryption stored;
  if (choice.method == Method::named_key) {
    stored.set_named_key(true);
    CO_TRY(*stored.mutable_key(), parse_key_id(choice.key_id, bucket.owner()));
  }
  if (choice.customer && choice.method != Method::bucket_default) {
    co_return s3::invalid_argument(
        "Server Side Encryption with Customer provided key is incompatible with the encryption method specified",
        "x-amz-server-side-encryption", stored.named_key() ? "aws:kms" : "AES256");
  }
  std::shared_ptr<const ObjectEncryption> usual;
  if (choice.method != Method::tenant_key && document_revision(bucket, metadata::DOCUMENT_ENCRYPTION) != 0) {
    CO_TRY(usual, answered(call, co_await backend.documents.find(call.context, bucket, metadata::DOCUMENT_ENCRYPTION,
                                                                 &decode_default_encryption)));
  }
  if (choice.customer) {
    if (usual && usual->blocks_customer_keys()) {
      co_return Failure(s3::kAccessDenied, "The bucket blocks uploads with customer-provided keys (SSE-C).");
    }
    Encryption out;
    CO_CHECK(set_key_context(choice.context, out.stored));
    out.stored.mutable_nonce()->resize(kKeyBytes);
    backend.rng.fill(std::as_writable_bytes(std::span(*out.stored.mutable_nonce())));
    out.stored.set_key_check(check_of(*choice.customer, out.stored.nonce()));
    out.customer = choice.customer;
    co_return out;
  }
  if (choice.method != Method::tenant_key) {
    if (usual && choice.method == Method::bucket_default) stored = *usual;
    stored.clear_key_id();
    stored.clear_blocks_customer_keys();
    stored.set_bucket_key(choice.bucket_key.value_or(usual && usual->bucket_key()));
  }
  CO_CHECK(set_key_context(choice.context, stored));
  co_return described(backend, bucket.owner(), std::move(stored));
}

task<Outcome<Encryption>> choose_encryption(const Backend& backend, const Call& call, const std::string& key,
                                            const WriteOptions& options) {
  const EncryptionChoice& choice = options.encryption;
  const bool asks = choice.method != EncryptionChoice::Method::bucket_default || choice.customer || !choice.context.empty();
  const bool is_new = options.conditions && options.conditions->if_none_match_any();
  const bool is_edit = is_disk(call.bucket.record) && !is_new && !options.replica && !options.keeps_time;
  return is_edit && !asks ? encryption_of_edit(backend, call, key, choice) : choose_encryption(backend, call, choice);
}

Outcome<Encryption> encryption_of_part(const Backend& backend, const Call& call, const metadata::Upload& upload,
                                       const PartOptions& part) {
  const Complaints complaints{
      "The multipart upload initiate requested encryption. Subsequent part requests must include the appropriate encryption "
      "parameters.",
      "The multipart upload initiate did not request encryption with a customer-provided key.",
      Failure(s3::kInvalidRequest, "The provided encryption parameters did not match the ones used originally.")};
  TRY(Encryption out,
      with_customer_key(backend, call.bucket.record.owner(), upload.attributes().encryption(), part.customer_key, complaints));
  out.part = part.number;
  if (out.customer) out.salt = opaque_digest(backend.rng);
  return out;
}

Outcome<Encryption> encryption_to_read(const Backend& backend, std::string_view owner, const metadata::Version& version,
                                       const std::optional<CustomerKey>& customer) {
  if (version.encryption().empty() && !customer) return Encryption();
  const Complaints complaints{
      "The object was stored using a form of Server Side Encryption. The correct parameters must be provided to retrieve the "
      "object.",
      "The encryption parameters are not applicable to this object.",
      Failure(s3::kAccessDenied,
              "Requests specifying Server Side Encryption with Customer provided keys must provide the correct secret key.")};
  return with_customer_key(backend, owner, version.encryption(), customer, complaints);
}

Encryption describe_encryption(const Backend& backend, std::string_view owner, const metadata::Version& version) {
  ObjectEncryption stored;
  if (!stored.ParseFromString(version.encryption())) return Encryption();
  return described(backend, owner, std::move(stored));
}

void keep_encryption(const Encryption& encryption, metadata::Version& version) {
  if (!encryption.stored.named_key() && encryption.stored.nonce().empty())
    version.clear_encryption();
  else
    version.set_encryption(encryption.stored.SerializeAsString());
}

std::string key_name(const metadata::Bucket& bucket, const Encryption& encryption) {
  return fmt::format("{}#{}", key_above_bucket(bucket.owner(), encryption), bucket.id());
}

bool are_alike(const Encryption& one, std::string_view its_owner, const Encryption& other, std::string_view others_owner) {
  return !one.customer && !other.customer && key_above_bucket(its_owner, one) == key_above_bucket(others_owner, other);
}

std::string opaque_digest(Rng& rng) {
  std::string out(16, '\0');
  rng.fill(std::as_writable_bytes(std::span(out)));
  return out;
}

}  // namespace gabion::gateway::objects
