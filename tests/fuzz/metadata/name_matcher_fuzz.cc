// A search query, a line feed, and a name.
#include <cstdint>
#include <string>

#include "common/check.h"
#include "metadata/state/name_matcher.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kBytesMax = 255;
  const std::string input(data, data + size);
  const std::size_t end = input.find('\n');
  const std::string name = input.substr(end + 1, kBytesMax);
  gabion::metadata::NameMatcher matcher(input.substr(0, end).substr(0, kBytesMax));
  // What finds a file also finds a folder of that name.
  if (matcher.matches(name) && !name.ends_with('/')) GABION_CHECK(matcher.matches(name + '/'), "a folder is missed");
  return 0;
}
