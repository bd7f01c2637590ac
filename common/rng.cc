#include "common/rng.h"

#include <openssl/crypto.h>
#include <openssl/rand.h>
#include <pthread.h>

#include <array>
#include <cstring>

#include "common/check.h"

namespace gabion {
namespace {

// A call of OpenSSL's generator takes thousands of instructions and a system call however few bytes it returns, and every PUT
// needs a key and a nonce. So each thread draws ahead, as arc4random does. Bytes are erased as they are handed out, so that a
// destroyed key cannot be found here.
struct DrawnAhead {
  std::array<std::byte, 1024> bytes{};
  std::size_t left = 0;
};
thread_local DrawnAhead drawn_ahead;
constexpr std::size_t kSmallDrawMax = 64;

void draw_from_openssl(std::span<std::byte> out) {
  const int ok = RAND_bytes(reinterpret_cast<unsigned char*>(out.data()), static_cast<int>(out.size()));
  GABION_CHECK(ok == 1, "the system's random generator failed");
}

void draw_ahead() {
  static const int registered = pthread_atfork(nullptr, nullptr, [] { drawn_ahead = {}; });
  GABION_CHECK(registered == 0, "a child process must not repeat the random bytes of its parent");
  draw_from_openssl(drawn_ahead.bytes);
  drawn_ahead.left = drawn_ahead.bytes.size();
}

}  // namespace

void SystemRng::fill(std::span<std::byte> out) {
  if (out.empty() || out.size() > kSmallDrawMax) return draw_from_openssl(out);
  if (drawn_ahead.left < out.size()) draw_ahead();
  drawn_ahead.left -= out.size();
  std::byte* const taken = drawn_ahead.bytes.data() + drawn_ahead.left;
  std::memcpy(out.data(), taken, out.size());
  OPENSSL_cleanse(taken, out.size());
}

}  // namespace gabion
