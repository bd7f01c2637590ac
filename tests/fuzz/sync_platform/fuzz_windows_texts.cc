// No name is spelled in a way that Windows would interpret, or like another name. Any proxy settings can be read.
#include <cstddef>
#include <cstdint>
#include <string>

#include "client/sync/platform/system_proxy.h"
#include "client/sync/platform/windows_names.h"
#include "common/check.h"
#include "common/encoding.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::sync;
  const std::string text(reinterpret_cast<const char*>(data), size);
  if (const auto local = to_windows_name(text)) {
    GABION_CHECK(gabion::is_valid_utf8(*local) && local->find_first_of("/\\:*?\"<>|\n") == std::string::npos, "it is one name");
    GABION_CHECK(!local->ends_with('.') && !local->ends_with(' '), "Windows does not shorten it");
    GABION_CHECK(from_windows_name(*local) == text, "it leads back");
  }
  const std::string name = from_windows_name(text);
  GABION_CHECK(name == text || to_windows_name(name) == text, "only a spelling is mapped back");
  const SystemProxy proxy{text, text};
  GABION_CHECK(proxy.for_origin("https://files.example:9000").find(';') == std::string::npos, "one proxy is chosen");
  return 0;
}
