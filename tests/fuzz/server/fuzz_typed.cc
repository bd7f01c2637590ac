// The input is a typed value or a file that a person saved. Nothing crashes its readers, and what is escaped is safe.
#include <cstddef>
#include <cstdint>

#include "common/characters.h"
#include "common/check.h"
#include "common/encoding.h"
#include "common/text.h"
#include "common/text_file.h"
#include "common/typed.h"
#include "server/config/local_server.h"
#include "server/config/minio_variables.h"
#include "server/config/values.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto plain = gabion::parse_u64(text)) {
    GABION_CHECK(gabion::parse_size(text) == plain && gabion::parse_count(text) == plain, "a plain number changed");
  }
  gabion::parse_byte_rate(text);
  gabion::parse_count(text);
  gabion::parse_days(text);
  gabion::nearest_word(text, {"status", ""});
  gabion::serve::split_list(text);
  gabion::serve::MinioVariables minio;
  for (const auto& [name, value] : gabion::serve::parse_environment_file(text)) minio["MINIO_" + name] = value;
  std::ignore = gabion::serve::translate_minio_variables(minio);
  if (const auto decoded = gabion::decode_text(text)) {
    GABION_CHECK(decoded->find('\r') == std::string::npos, "a carriage return is left");
    const auto secret = gabion::secret_of(*decoded);
    GABION_CHECK(!secret || gabion::printable(*secret) == *secret, "a secret has a control character");
  }
  const std::string shown = gabion::printable(text);
  GABION_CHECK(gabion::is_valid_utf8(shown) && gabion::printable(shown) == shown, "printable text is not");
  GABION_CHECK(gabion::is_valid_utf8(gabion::xml_characters(text)), "XML that is not UTF-8");
  return 0;
}
