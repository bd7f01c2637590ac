// Any bytes as the headers of a browser, as a target, or as a request for presigned URLs are refused or understood. Nothing of
// them can leave its place in a header or URL.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "common/check.h"
#include "gateway/console/browser.h"
#include "gateway/console/content.h"
#include "gateway/console/relay.h"
#include "gateway/console/s3_location.h"

namespace {

using namespace gabion;
using namespace gabion::gateway;
using namespace gabion::gateway::console;

void check_headers(const std::string& text) {
  http::RequestHead head;
  head.headers = {{"host", text}, {"cookie", text}, {"origin", text}};
  GABION_CHECK(!is_from_console(head), "a request without the console's header is foreign");
  for (const std::string_view value : session_cookies(head)) GABION_CHECK(value.find(';') == value.npos, "a cookie is one");
  S3Location location;
  location.port = [] { return std::uint16_t{9000}; };
  location.one_address = "http://a";
  location.names_bucket = [](std::string_view /*host*/) { return false; };
  if (const auto address = location.find(head)) {
    const std::size_t after_own = std::string_view("'self' ").size();
    GABION_CHECK(policy_sources(*address).find_first_of(" ;,'\r\n", after_own) == std::string::npos, "a host is one source");
  }
}

void check_presigning(const json::object& body) {
  const Visitor visitor;
  const Signer signer(visitor, "us-east-1", iam::Service::s3, 0);
  const S3Location::Found location{*http::Address::parse("https://s3.example.com"), {}};
  const auto urls = presign_all(body, signer, location, "https://example.com");
  if (!urls) return;
  for (const json::value& value : urls->at("urls").as_array()) {
    const std::string_view url = value.as_string();
    GABION_CHECK(url.starts_with("https://s3.example.com/") && url.find_first_of(" #\\\r\n") == url.npos, "a URL is one");
    GABION_CHECK(url.find("/../") == url.npos && url.find("/./") == url.npos, "a browser sends the path that was signed");
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  check_headers(text);
  if (reads_content("GET", text)) {
    GABION_CHECK(text.starts_with('/') || text.starts_with("%2F") || text.starts_with("%2f"), "an object has a path");
  }
  if (const auto body = parse_json_object(text)) check_presigning(*body);
  return 0;
}
