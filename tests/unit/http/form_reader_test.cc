// A form yields the same parts however its bytes are split.
#include "gateway/http/form_reader.h"

#include <catch2/catch_test_macros.hpp>

namespace gabion::test {
namespace {

std::string describe_form(std::string_view body, std::size_t step) {
  using Head = gateway::http::FormReader::Head;
  gateway::http::FormReader reader("b");
  std::string out;
  for (std::size_t at = 0; at < body.size(); at += step) {
    for (ByteView input = as_bytes(body.substr(at, step)); !input.empty();) {
      if (!reader.at_delimiter()) {
        out += as_text(reader.read_content(input));
        continue;
      }
      const Head head = reader.read_head(input);
      if (head == Head::end_of_form) return out + "[end]";
      if (head == Head::malformed) return out + "[malformed]";
      if (head == Head::incomplete) continue;
      const auto& part = reader.part();
      out += "[" + part.name + "," + part.file_name.value_or("-") + "," + part.content_type + "," + part.content_encoding + "]";
    }
  }
  return out;
}

}  // namespace

TEST_CASE("a form may have several files, each with its own headers") {
  const std::string_view body =
      "--b\r\nContent-Disposition: form-data; name=\"x\"\r\n\r\n1\r\n"
      "--b\r\nContent-Disposition: form-data; name=f; filename=\"d/a\"\r\nContent-Type: a/b\r\nContent-Encoding: gzip\r\n\r\n"
      "two\r\n--a\r\n"
      "--b\r\nContent-Disposition: form-data; name=g; filename=\"\"\r\n\r\n\r\n--b--\r\n";
  for (std::size_t step = 1; step <= body.size(); ++step) {
    CHECK(describe_form(body, step) == "[x,-,,]1[f,d/a,a/b,gzip]two\r\n--a[g,,,][end]");
  }
}

TEST_CASE("a part without a name or with an endless head is malformed") {
  CHECK(describe_form("--b\r\nContent-Type: a/b\r\n\r\n", 7) == "[malformed]");
  CHECK(describe_form("--b\r\n" + std::string(30'000, 'x'), 1000) == "[malformed]");
}

}  // namespace gabion::test
