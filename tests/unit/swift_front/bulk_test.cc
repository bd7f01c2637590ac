// Bulk operations and forms turn into the right subrequests, keep a slow client informed, and stop when it is gone.
#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/swift/bulk/delete_list.h"
#include "tests/unit/swift_front/front_world.h"

namespace gabion::test {
namespace {

using Lines = std::vector<std::string>;

gateway::http::RequestHead bulk_head(FrontWorld& w, std::string method, std::string target, std::string accept = "") {
  return request(std::move(method), std::move(target),
                 {{"X-Auth-Token", w.root_token()}, {"Transfer-Encoding", "chunked"}, {"Accept", std::move(accept)}});
}

std::string numbered_objects(int count) {
  std::string list;
  for (int i = 0; i < count; ++i) list += fmt::format("c/{}\n", i);
  return list;
}

}  // namespace

TEST_CASE("a bulk deletion takes objects first and never the account") {
  FrontWorld w;
  const auto response = w.serve(w.route, bulk_head(w, "POST", "/v1/AUTH_a?bulk-delete"), {"c/\r\n\n/\n /c/a%20b?x%\r\n"});
  CHECK(w.core.requests == Lines{"DELETE /v1/AUTH_a/c/a%20b%3Fx%25 ", "DELETE /v1/AUTH_a/c "});
  CHECK(
      response->body() ==
      "Number Deleted: 2\nNumber Not Found: 0\nResponse Body: \nResponse Status: 400 Bad Request\nErrors:\n/, 400 Bad Request\n");
}

TEST_CASE("the list of a bulk deletion is bounded") {
  CHECK(front::split_delete_list(numbered_objects(10'000)).value().size() == 10'000);
  CHECK(front::split_delete_list(numbered_objects(10'001)).error().code == Errc::too_large);
  CHECK(front::split_delete_list(std::string(4000, 'a')).error().code == Errc::invalid);
}

TEST_CASE("a slow bulk deletion sends heartbeats that keep its report well-formed") {
  FrontWorld w;
  w.core.latency = 6s;
  const auto json = w.serve(w.route, bulk_head(w, "POST", "/v1/AUTH_a?bulk-delete", "application/json"), {numbered_objects(256)});
  CHECK(json->body().starts_with("  \r\n\r\n{"));
  CHECK(json->content_length() == json->body().size());
  CHECK(boost::json::parse(json->body()).at("Number Deleted") == 256);
  const auto xml = w.serve(w.route, bulk_head(w, "DELETE", "/v1/AUTH_a?bulk-delete", "text/xml"), {numbered_objects(256)});
  CHECK(xml->body().starts_with("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n \r\n\r\n<delete>\n<number_deleted>256<"));

  w.core.requests.clear();
  FakeExchange gone(bulk_head(w, "POST", "/v1/AUTH_a?bulk-delete"), {numbered_objects(640)});
  gone.hang_up();
  w.run(w.route.handle(gone));
  CHECK(w.core.requests.size() == 128);
}

TEST_CASE("a bulk deletion waits for the rate limit, and stops after 1000 failures") {
  FrontWorld w;
  w.core.interval = 1s;
  const auto limited = w.serve(w.route, bulk_head(w, "POST", "/v1/AUTH_a?bulk-delete"), {numbered_objects(40)});
  CHECK(limited->body().find("Number Deleted: 40\n") != std::string::npos);
  w.core.interval = 0s;
  w.core.status = 403;
  const auto response = w.serve(w.route, bulk_head(w, "POST", "/v1/AUTH_a?bulk-delete"), {numbered_objects(2000)});
  CHECK(response->body().find("Max delete failures exceeded") != std::string::npos);
  CHECK(w.core.requests.size() < 1100);
}

TEST_CASE("an archive writes only below its target, and a truncated file is not stored") {
  FrontWorld w;
  const std::string archive = tar_entry("./a", "1") + tar_entry("//v1/b?c", "2") + tar_entry("../other/c", "3") +
                              tar_entry("d/../../../e", "4") + tar_entry("./", "5") + tar_entry("cut", "678").substr(0, 514);
  const auto response = w.serve(w.route, bulk_head(w, "PUT", "/v1/AUTH_a/c/p/?extract-archive=tar"), {archive});
  CHECK(w.core.requests == Lines{"HEAD /v1/AUTH_a/c ", "PUT /v1/AUTH_a/c/p/a 1", "PUT /v1/AUTH_a/c/p/v1/b%3Fc 2"});
  CHECK(response->body() ==
        "Number Files Created: 2\nResponse Body: Invalid Tar File: it is truncated\nResponse Status: 400 Bad Request\nErrors:\n"
        "c/p/../other/c, 400 Bad Request\nc/p/d/../../../e, 400 Bad Request\nc/p/, 400 Bad Request\n");
}

TEST_CASE("a form uploads the same files however it is split, and nothing of a truncated one") {
  FrontWorld w;
  w.core.stored.container["temp-url-key-2"] = "key";
  const auto part = [](std::string_view parameters, std::string_view content) {
    return fmt::format("--b\r\nContent-Disposition: form-data; {}\r\n\r\n{}\r\n", parameters, content);
  };
  const std::string signature = hex_encode(as_bytes(hmac_sha1("key", "/v1/AUTH_default/c/p-\n\n5\n2\n9999999999")));
  const std::string form = part("name=max_file_size", "5") + part("name=max_file_count", "2") +
                           part("name=expires", "9999999999") + part("name=signature", signature) +
                           part("name=f; filename=a", "12345") + part("name=g; filename=\"\"", "") +
                           part("name=h; filename=\"b?\"", "\r\n--") + "--b--";
  const auto head = request("POST", "/v1/AUTH_default/c/p-", {{"Content-Type", "multipart/form-data; boundary=b"}});
  for (const std::size_t step : {1, 3, 1000}) {
    w.core.requests.clear();
    Lines pieces;
    for (std::size_t at = 0; at < form.size(); at += step) pieces.push_back(form.substr(at, step));
    CHECK(w.serve(w.route, head, pieces)->status() == 200);
    CHECK(w.core.requests == Lines{"PUT /v1/AUTH_default/c/p-a 12345", "PUT /v1/AUTH_default/c/p-b%3F \r\n--"});
  }
  w.core.requests.clear();
  CHECK(w.serve(w.route, head, {form.substr(0, form.find("12345") + 3)})->status() == 400);
  const std::string climbing = form.substr(0, form.find("--b\r\nContent-Disposition: form-data; name=f;")) +
                               part("name=f; filename=\"x/../../a\"", "1") + "--b--";
  CHECK(w.serve(w.route, head, {climbing})->body() == "FormPost: a file name must not contain '..' segments");
  CHECK(w.core.requests.empty());
  CHECK(w.serve(w.route, head, {part("name=x", std::string(70'000, 'x')) + form})->body() ==
        "FormPost: the fields before a file exceed 64 KiB");
}

}  // namespace gabion::test
