// A frame is the unit of compression and encryption in every file of a repository:
//   u32 (little-endian): the length of what follows, with bit 31 set if the plaintext is a zstd frame | ciphertext | GCM tag
// A FrameKey is not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "common/crypto/aead.h"

namespace gabion::repository {

inline constexpr std::size_t kFrameHeader = 4;
inline constexpr std::size_t kContentFrameMax = MiB;  // of plaintext
inline constexpr std::size_t kTableFrameMax = GiB;

class FrameKey {
 public:
  // `name` is the path of a file or the salt of an extent. Under one name, a frame number must be sealed only once.
  FrameKey(const SecretKey& key, std::string_view name);

  std::string seal(std::uint64_t number, std::string_view plain);
  // corrupt unless `frame` is exactly what seal() gave, for at most `limit` bytes.
  Result<Bytes> open(std::uint64_t number, ByteView frame, std::size_t limit);

 private:
  Aead aead_;
};

// The size of the frame that `bytes` begins with. nullopt: it does not end within them.
std::optional<std::size_t> whole_frame(ByteView bytes);

}  // namespace gabion::repository
