// All that the metadata knows of the wrapped data key of a manifest; gateway/data/keys/keys.h has the rest.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "common/bytes.h"

namespace gabion::metadata {

// The first byte of one that is wrapped by a tenant's key or a named key.
inline constexpr char kWrappedById = 2;
// The first byte of one that is wrapped by the key of a bucket, and so is of no use once that bucket is destroyed.
inline constexpr char kWrappedForOneBucket = 3;

struct Wrapping {
  std::string_view key;  // its id
  std::uint32_t version = 1;
  std::size_t sealed = 0;  // where the sealed data key begins
};

// nullopt: it is empty or malformed. Commands are decided by this: see FenceKeys in records.proto.
inline std::optional<Wrapping> wrapping_of(std::string_view wrapped) {
  constexpr std::size_t kKeyIdBytes = 16;
  constexpr std::size_t kSealedAt = 1 + kKeyIdBytes + sizeof(std::uint32_t);
  if (wrapped.size() < kSealedAt || (wrapped[0] != kWrappedById && wrapped[0] != kWrappedForOneBucket)) return std::nullopt;
  return Wrapping{wrapped.substr(1, kKeyIdBytes), load_le<std::uint32_t>(wrapped.data() + 1 + kKeyIdBytes), kSealedAt};
}

}  // namespace gabion::metadata
