// Keys that clients bring along with each request (SSE-C): they are never stored, and never leave this layer. What is stored is
// encrypted by them first, and then like everything else, so that reads are authenticated as always.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ServerSideEncryptionCustomerKeys.html
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "common/crypto/keystream.h"

namespace gabion::gateway::objects {

// A stretch of an object that was written in one go.
struct Span {
  std::uint32_t part = 0;  // its number in the multipart upload; 0: the object is none
  std::uint64_t size = ~0ull;
  std::string salt = {};  // tells a part from others that were sent for its number; empty: it is none, or older than this
};

// Encrypts or decrypts the bytes of one object, in order from `offset` on. Each part has a key of its own, made of the client's
// and the object's nonce, and of a salt, so that one that is sent again under its number has another. Not thread-safe.
class CustomerCipher {
 public:
  CustomerCipher(const SecretKey& key, std::string nonce, std::vector<Span> spans, std::uint64_t offset);
  void apply(ByteView in, std::byte* out);

 private:
  void enter_span(std::uint64_t offset);

  const SecretKey key_;
  const std::string nonce_;
  const std::vector<Span> spans_;
  std::size_t span_ = 0;
  std::uint64_t left_ = 0;  // of the span
  std::optional<Keystream> stream_;
};

}  // namespace gabion::gateway::objects
