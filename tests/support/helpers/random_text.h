// Bytes that no compression or accident repeats, the same for the same seed.
#pragma once

#include <string>

#include "common/rng.h"

namespace gabion::test {

inline std::string random_text(Rng& rng, std::size_t size) {
  std::string text(size, '\0');
  rng.fill(std::as_writable_bytes(std::span(text)));
  return text;
}

// Seeded by its size.
inline std::string random_text(std::size_t size) {
  SeededRng rng(size);
  return random_text(rng, size);
}

}  // namespace gabion::test
