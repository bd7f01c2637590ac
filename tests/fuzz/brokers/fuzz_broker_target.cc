// Any bytes as a broker's URL are refused, or give names that a C library and a line-based protocol take as they are.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "gateway/brokers/target.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto target = gabion::gateway::brokers::parse_target({reinterpret_cast<const char*>(data), size});
  if (!target) return 0;
  GABION_CHECK(!target->hosts.empty(), "a target has a host");
  std::string names = target->path + target->user + target->password_file + target->exchange + target->routing_key;
  for (const auto& host : target->hosts) names += host.authority;
  GABION_CHECK(names.find_first_of(std::string_view("\r\n\t\0", 4)) == std::string::npos, "a name has no control character");
  GABION_CHECK(target->tls || target->cert_file.empty(), "a client certificate is not ignored");
  return 0;
}
