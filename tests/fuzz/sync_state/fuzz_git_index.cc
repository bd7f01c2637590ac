// Any bytes as a git index: what is staged is a part of them.
#include <cstdint>

#include "client/sync/engine/git/git_index.h"
#include "common/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto entries = gabion::sync::staged_entries({reinterpret_cast<const char*>(data), size});
  GABION_CHECK(!entries || entries->size() < size, "an index has more entries than bytes");
  return 0;
}
