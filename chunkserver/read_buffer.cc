#include "chunkserver/read_buffer.h"

#include <jemalloc/jemalloc.h>

#include <new>

#pragma weak mallocx
#pragma weak dallocx

namespace gabion::chunkserver {

Buffer large_read_buffer(std::size_t size) {
  if (&mallocx == nullptr) return Buffer(size);
  constexpr int kFlags = MALLOCX_ARENA(0) | MALLOCX_TCACHE_NONE | MALLOCX_LG_ALIGN(6);
  auto* memory = static_cast<std::byte*>(mallocx(size, kFlags));
  if (memory == nullptr) throw std::bad_alloc();
  return {std::shared_ptr<std::byte>(memory, [](std::byte* freed) { dallocx(freed, MALLOCX_TCACHE_NONE); }), size};
}

}  // namespace gabion::chunkserver
