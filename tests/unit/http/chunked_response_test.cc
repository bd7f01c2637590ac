// Responses of unknown length are framed so that a client can tell a complete one from a truncated one.
#include <catch2/catch_test_macros.hpp>

#include "tests/unit/http/session_fixture.h"

namespace gabion::test {

TEST_CASE("a chunked response skips empty pieces and keeps the connection") {
  SessionFixture s;
  const std::string r = s.exchange("GET /chunked HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(has(r, "\r\nTransfer-Encoding: chunked\r\n"));
  CHECK(!has(r, "Content-Length"));
  CHECK(body_of(r) == "7\r\nhello, \r\nd\r\nchunked world\r\n0\r\n\r\n");
  CHECK(body_of(s.exchange("GET /next HTTP/1.1\r\nHost: a\r\n\r\n")) == "GET /next ");
}

TEST_CASE("a chunked response that is not ended lacks the final chunk and closes the connection") {
  SessionFixture s;
  CHECK(body_of(s.exchange("GET /chunked-truncated HTTP/1.1\r\nHost: a\r\n\r\n")) == "7\r\nhello, \r\nd\r\nchunked world\r\n");
  CHECK(s.closed());
}

TEST_CASE("a response of unknown length to HTTP/1.0 ends by closing the connection") {
  SessionFixture s;
  const std::string r = s.exchange("GET /chunked HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
  CHECK(has(r, "\r\nConnection: close\r\n"));
  CHECK(!has(r, "Transfer-Encoding"));
  CHECK(!has(r, "Content-Length"));
  CHECK(body_of(r) == "hello, chunked world");
  CHECK(s.closed());
}

TEST_CASE("a chunked response to HEAD has no chunks") {
  SessionFixture s;
  const std::string r = s.exchange("HEAD /chunked HTTP/1.1\r\nHost: a\r\n\r\n");
  CHECK(r.starts_with("HTTP/1.1 200 "));
  CHECK(body_of(r).empty());
  CHECK(!s.closed());
}

}  // namespace gabion::test
