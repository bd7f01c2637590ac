#include "gateway/s3/customer_key.h"

#include <algorithm>

#include "common/check.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::gateway::s3 {
namespace {

constexpr ErrorCode kInvalidAlgorithm{"InvalidEncryptionAlgorithmError", 400,
                                      "The encryption request you specified is not valid. The valid value is AES256."};

struct Names {
  std::string_view algorithm, key, md5;
};
constexpr Names kOfTarget{"x-amz-server-side-encryption-customer-algorithm", "x-amz-server-side-encryption-customer-key",
                          "x-amz-server-side-encryption-customer-key-md5"};
constexpr Names kOfSource{"x-amz-copy-source-server-side-encryption-customer-algorithm",
                          "x-amz-copy-source-server-side-encryption-customer-key",
                          "x-amz-copy-source-server-side-encryption-customer-key-md5"};

// The value of a key's header is in no error.
S3Error invalid_customer_key(std::string_view header, std::string text) {
  return S3Error(kInvalidArgument, "Requests specifying Server Side Encryption with Customer provided keys must provide " +
                                       std::move(text)).with("ArgumentName", std::string(header));
}

}  // namespace

S3Result<std::optional<CustomerKey>> read_customer_key(const Request& request, KeyOf what, bool in_clear) {
  const Names& names = what == KeyOf::target ? kOfTarget : kOfSource;
  const std::string* algorithm = request.find_header(names.algorithm);
  const std::string* key = request.find_header(names.key);
  const std::string* md5 = request.find_header(names.md5);
  if (!algorithm && !key && !md5) return std::optional<CustomerKey>();
  if (!in_clear && !request.head.encrypted) {
    return S3Error(kInvalidRequest, "Requests specifying Server Side Encryption with Customer provided keys must be made over a "
                                    "secure connection.");
  }
  if (!algorithm) return invalid_customer_key(names.algorithm, "a valid encryption algorithm.");
  if (*algorithm != "AES256") {
    return S3Error(kInvalidAlgorithm)
        .with("ArgumentName", std::string(names.algorithm))
        .with("ArgumentValue", *algorithm);
  }
  if (!key) return invalid_customer_key(names.key, "an appropriate secret key.");
  if (!md5) return invalid_customer_key(names.md5, "the client calculated MD5 of the secret key.");
  const auto raw = base64_decode(*key);
  if (!raw || raw->size() != kKeyBytes) {
    return S3Error(kInvalidArgument, "The secret key was invalid for the specified algorithm.")
        .with("ArgumentName", std::string(names.key));
  }
  Digest digest(DigestKind::md5);
  digest.update(as_bytes(*raw));
  if (base64_encode(as_bytes(digest.finish())) != *md5) {
    return S3Error(kInvalidArgument, "The calculated MD5 hash of the key did not match the hash that was provided.")
        .with("ArgumentName", std::string(names.md5));
  }
  CustomerKey out;
  out.key = *SecretKey::from_raw(*raw);
  out.md5 = *md5;
  return std::optional(std::move(out));
}

CustomerCipher::CustomerCipher(const SecretKey& key, std::string nonce, std::vector<Span> spans, std::uint64_t offset)
    : key_(key), nonce_(std::move(nonce)), spans_(std::move(spans)) {
  for (; span_ + 1 < spans_.size() && offset >= spans_[span_].size; ++span_) offset -= spans_[span_].size;
  enter_span(offset);
}

void CustomerCipher::enter_span(std::uint64_t offset) {
  GABION_CHECK(span_ < spans_.size(), "an object has no more bytes than its parts");
  std::string purpose = "gabion customer key " + nonce_;
  append_be32(purpose, spans_[span_].part);
  purpose += spans_[span_].salt;
  stream_.emplace(*SecretKey::from_raw(hmac_sha256(as_text(key_.view()), purpose)), offset);
  left_ = spans_[span_].size - offset;
}

void CustomerCipher::apply(ByteView in, std::byte* out) {
  while (!in.empty()) {
    for (; left_ == 0; enter_span(0)) ++span_;
    const auto length = static_cast<std::size_t>(std::min<std::uint64_t>(left_, in.size()));
    stream_->apply(in.first(length), out);
    in = in.subspan(length);
    out += length;
    left_ -= length;
  }
}

}  // namespace gabion::gateway::s3
