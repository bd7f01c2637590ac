// AES-256 in counter mode (NIST SP 800-38A, section 6.5) from any position of a text on: applied twice it gives the text back. It
// authenticates nothing, which whoever stores the result has to do. A key is for one text alone. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>

#include "common/crypto/aead.h"

struct evp_cipher_ctx_st;

namespace gabion {

class Keystream {
 public:
  Keystream(const SecretKey& key, std::uint64_t position);
  // `out` may be where `in` is.
  void apply(ByteView in, std::byte* out);

 private:
#ifdef _WIN32
  struct Context;
#else
  using Context = evp_cipher_ctx_st;
#endif
  struct Free {
    void operator()(Context* context) const;
  };
  std::unique_ptr<Context, Free> context_;
};

}  // namespace gabion
