// Any bytes as the default encryption of a bucket, the id of a key or a context: refused, or a key's name that is one.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/s3/encryption.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion;
  if (size == 0) return 0;
  const std::string text(reinterpret_cast<const char*>(data + 1), size - 1);
  GABION_CHECK(!gateway::objects::is_key_context(text) || text.find('\n') == text.npos, "a context can be sent as a header");
  std::string name;
  if (data[0] % 2 == 0) {
    if (const auto parsed = gateway::s3::parse_bucket_encryption(text, "acme")) name = parsed->key();
  } else if (const auto parsed = gateway::objects::parse_key_id(text, "acme")) {
    name = *parsed;
  }
  GABION_CHECK(name.find_first_of(": ") == std::string::npos && name.size() <= 255, "a key's name is short and no ARN");
  return 0;
}
