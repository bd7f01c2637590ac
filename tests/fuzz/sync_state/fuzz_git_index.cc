// The index of a git repository is either refused as a whole, or yields paths.
#include <cstdint>

#include "client/sync/engine/git_index.h"
#include "common/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  std::size_t paths = 0;
  const bool is_valid = gabion::sync::read_git_index({reinterpret_cast<const char*>(data), size}, [&](std::string_view path) {
    GABION_CHECK(!path.empty(), "a path is empty");
    ++paths;
  });
  GABION_CHECK(is_valid || paths == 0, "a malformed index yields paths");
  return 0;
}
