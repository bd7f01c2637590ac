#include "common/typed.h"

#include <catch2/catch_test_macros.hpp>
#include <fstream>
#include <string>

#include "common/characters.h"
#include "common/text.h"
#include "common/text_file.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion {
namespace {

std::string in_utf16(std::u16string_view text, bool big_endian) {
  std::string out;
  for (const char16_t unit : text) {
    out.push_back(static_cast<char>(big_endian ? unit >> 8 : unit & 0xff));
    out.push_back(static_cast<char>(big_endian ? unit & 0xff : unit >> 8));
  }
  return out;
}

TEST_CASE("sizes may have fractions, Kubernetes' units and separators") {
  CHECK(parse_size("1.5TB") == 1'500'000'000'000);
  CHECK(parse_size("1.5 tib") == 3ull << 39);
  CHECK(parse_size(" 4Gi\r") == 4ull << 30);
  CHECK(parse_size(".5K") == 512);
  CHECK(parse_size("0.1KiB") == 102);
  CHECK(parse_size("1\u00a0MB") == 1'000'000);
  CHECK(parse_size("1,048,576 bytes") == 1 << 20);
  CHECK(parse_size("18446744073709551615") == ~0ull);
  CHECK(parse_byte_rate("50MB/s") == 50'000'000);
  for (const char* bad : {"1,5GB", "1,500GB", "1.000", "1.5B", "1.GB", "16EiB", "1GB2", "4Gibi", "1..5G", "5MB/s", "."}) {
    INFO(bad);
    CHECK_FALSE(parse_size(bad));
  }
}

TEST_CASE("times add up their parts, and what may mean months is refused") {
  CHECK(parse_seconds("30") == 30);
  CHECK(parse_seconds("1h30m") == 5400);
  CHECK(parse_seconds("1H 30M") == 5400);
  CHECK(parse_seconds("1.5h") == 5400);
  CHECK(parse_seconds("2 weeks") == 14 * 86'400);
  CHECK(parse_milliseconds("1s200ms") == 1200);
  CHECK(parse_days("30") == 30);
  CHECK(parse_days("2w") == 14);
  CHECK_FALSE(parse_days("36h"));
  for (const char* bad : {"", "h", "1h30", "30 1h", "6M", "6mo", "500ms", "-1s", "1h,", "99999999999999y"}) {
    INFO(bad);
    CHECK_FALSE(parse_seconds(bad));
  }
}

TEST_CASE("counts are decimal, and switches have many words") {
  for (const char* million : {"1M", "1m", "1000k", "0.001G", "1e6", "1_000_000", "1,000,000", "1 million", "01000000"}) {
    INFO(million);
    CHECK(parse_count(million) == 1'000'000);
  }
  for (const char* bad : {"1.5", "1.000", "1Mi", "1MB", "1e", "1e99", "-1", "1,00"}) CHECK_FALSE(parse_count(bad));
  CHECK(parse_switch(" TRUE ") == true);
  CHECK(parse_switch("Off") == false);
  CHECK_FALSE(parse_switch("maybe").has_value());
  CHECK_FALSE(parse_switch("").has_value());
}

TEST_CASE("the nearest word is one that is close") {
  const std::vector<std::string> words = {"status", "start", "ls", "admin.listen"};
  CHECK(nearest_word("stauts", words) == "status");
  CHECK(nearest_word("STATUS", words) == "status");
  CHECK(nearest_word("listen", words) == "admin.listen");
  CHECK(nearest_word("banana", words).empty());
  CHECK(nearest_word(std::string(1 << 20, 's'), words).empty());
}

TEST_CASE("control characters and broken UTF-8 are escaped for terminals, JSON and XML") {
  CHECK(printable("a\x1b[2J\u009b\x9b\u202e\n\u00e9\\") == "a\\x1b[2J\\xc2\\x9b\\x9b\\xe2\\x80\\xae\\x0a\u00e9\\");
  CHECK(printable("a\tb\r\n", "\t\n") == "a\tb\\x0d\n");
  CHECK(printable_json("\"\x7f\u0085\u00e9\"") == "\"\\u007f\\u0085\u00e9\"");
  CHECK(xml_characters("\x01\t\xff\xef\xbf\xbf\u00e9\xe2\x82") == "\ufffd\t\ufffd\ufffd\u00e9\ufffd\ufffd");
}

TEST_CASE("a secret is the same however an editor saved it") {
  const test::TempDir folder;
  const std::string path = folder.path() + "/secret";
  const auto read = [&](const std::string& bytes) {
    std::ofstream(path, std::ios::binary) << bytes;
    const auto secret = read_secret_file(path);
    return secret ? *secret : secret.error().message.substr(path.size());
  };
  const std::string secret = "p\u00e4ss \U0001f511";
  for (const std::string& saved : {secret, "\ufeff" + secret + "\r\n", "\n " + secret + "\u00a0\t\r\r", secret + "\r\n\x1a",
                                   in_utf16(u"\ufeffp\u00e4ss \U0001f511\r\n", false),
                                   in_utf16(u"\ufeffp\u00e4ss \U0001f511", true), in_utf16(u"p\u00e4ss \U0001f511\n", false)}) {
    CHECK(read(saved) == secret);
  }
  CHECK(read("\r\n") == " is empty");
  CHECK(read("one\r\ntwo") == " has more than one line");
  CHECK(read("p\xe4ss") == " is not UTF-8 text; save it as UTF-8");
  CHECK(read("a\x1b[A") == " contains a control character");
  CHECK(read("\xff\xfep").starts_with(" looks like UTF-16"));
  CHECK(read_secret_file("/dev/zero").error().code == Errc::too_large);
  CHECK(read_secret_file(folder.path()).error().message.ends_with("Is a directory"));
  CHECK(read_secret_file(path + "s").error().code == Errc::not_found);
}

}  // namespace
}  // namespace gabion
