// The session accepts what Swift clients send.
#include <catch2/catch_test_macros.hpp>

#include "tests/unit/http/session_fixture.h"

namespace gabion::test {

TEST_CASE("Swift metadata may have UTF-8 in names and values") {
  SessionFixture s;
  const std::string r = s.exchange(
      "COPY /v1/a/c/\xc3\xa4 HTTP/1.1\r\nHost: a\r\nX-Object-Meta-A\xe2\x98\x83: \xc3\xa4\r\nX-Other: \xc3\xb6\r\n"
      "x-remove-container-meta-\xc3\x84: x\r\n\r\n");
  REQUIRE(r.starts_with("HTTP/1.1 200 "));
  const RequestHead& head = s.handler.heads[0];
  CHECK(head.method == "COPY");
  CHECK(head.target == "/v1/a/c/\xc3\xa4");
  CHECK(head.get("x-object-meta-a\xe2\x98\x83") == "\xc3\xa4");
  CHECK(head.get("x-other") == "\xc3\xb6");
  CHECK(head.get("x-remove-container-meta-\xc3\x84") == "x");
}

TEST_CASE("UTF-8 in a metadata name does not make other malformed names acceptable") {
  for (const std::string line : {"X-Object-Meta-\xc3\xa4 b: c", "X-Object-Meta-\xc3\xa4", "Content-Length\xc2\xa0: 1",
                                 "X-Object-Meta-\xc3\xa4\rContent-Length: 1", "X-Amz-Meta-\xc3\xa4: b"}) {
    INFO(line);
    SessionFixture s;
    CHECK(s.exchange("GET / HTTP/1.1\r\nHost: a\r\n" + line + "\r\n\r\n").starts_with("HTTP/1.1 400 "));
    CHECK(s.handler.heads.empty());
  }
}

TEST_CASE("a response header whose name is not ASCII comes last, as some clients stop parsing there") {
  SessionFixture s;
  CHECK(s.exchange("GET /utf-8-name HTTP/1.1\r\nHost: a\r\n\r\n")
            .ends_with("ETag: 2\r\nContent-Length: 0\r\nX-Object-Meta-\xc3\xa4: 1\r\n\r\n"));
  CHECK(!has(s.exchange("GET / HTTP/1.1\r\nHost: a\r\n\r\n"), "X-Object-Meta"));
}

TEST_CASE("a chunked upload with Expect may have a long header line and many metadata headers") {
  SessionFixture s;
  std::string head = "PUT /v1/a/c/o HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\nExpect: 100-continue\r\n";
  head += "Content-Disposition: " + std::string(8192, 'x') + "\r\n";
  for (int i = 0; i < 100; ++i) head += "X-Object-Meta-" + std::to_string(i) + ": " + std::string(256, 'v') + "\r\n";
  CHECK(s.exchange(head + "\r\n") == "HTTP/1.1 100 Continue\r\n\r\n");
  CHECK(body_of(s.exchange("2\r\nab\r\n0\r\n\r\n")) == "PUT /v1/a/c/o ab");
  CHECK(s.handler.heads[0].headers.size() == 104);
}

}  // namespace gabion::test
