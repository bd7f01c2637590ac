#include <catch2/catch_test_macros.hpp>

#include "client/sync/platform/system_proxy.h"
#include "client/sync/platform/windows_names.h"

namespace gabion::sync {

TEST_CASE("a name that Windows forbids has a spelling that leads back to it") {
  const std::pair<std::string, std::string> spellings[] = {{"..\\x", "..\uF05Cx"},
                                                           {"a:b", "a\uF03Ab"},
                                                           {"...", "..\uF02E"},
                                                           {" a ", " a\uF020"},
                                                           {"AUX .tar.gz", "AU\uF058 .tar.gz"},
                                                           {"nul.", "nu\uF06C\uF02E"},
                                                           {"com¹", "com\uF0B9"},
                                                           {"conin$", "conin\uF024"},
                                                           {"\t", "\uF009"}};
  for (const auto& [name, local] : spellings) {
    CHECK(to_windows_name(name) == local);
    CHECK(from_windows_name(local) == name);
    CHECK_FALSE(to_windows_name(local));
  }
}

TEST_CASE("other names stay as they are on Windows") {
  for (const char* name : {"auxiliary", "com10", "com", ".aux", "报告.txt", "\uF04A", "a\uF02Fb", ".\uF02E", "\uF000"}) {
    CHECK(to_windows_name(name) == name);
    CHECK(from_windows_name(name) == name);
  }
  for (const char* name : {"", ".", "..", "a/b", "\xff"}) CHECK_FALSE(to_windows_name(name));
}

TEST_CASE("the proxy of Windows depends on the scheme and the exceptions") {
  const SystemProxy proxy{"socks=c:3; HTTPS=b:2", "*.Corp.example; 10.*;<local>;https://one.example:9000"};
  CHECK(proxy.for_origin("https://files.example") == "b:2");
  CHECK(proxy.for_origin("http://one.example") == "socks4://c:3");
  for (const char* origin :
       {"https://a.corp.example:9000", "https://10.1.2.3", "https://nas", "https://one.example:9000", "http://[::1]:9000"}) {
    CHECK(proxy.for_origin(origin).empty());
  }
  CHECK(SystemProxy{"a:1", ""}.for_origin("https://nas") == "a:1");
}

}  // namespace gabion::sync
