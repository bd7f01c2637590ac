// The S3 client against scripted answers that real servers rarely give.
#include <catch2/catch_test_macros.hpp>
#include <deque>

#include "client/s3/http_client.h"
#include "common/curl/transport.h"
#include "tests/support/sim/sim.h"

namespace gabion::s3client {
namespace {

class Script final : public curl::Transport {
 public:
  void answer(unsigned status, std::string body = {}, std::vector<curl::Header> headers = {}) {
    curl::Response& response = answers_.emplace_back();
    response.status = status;
    response.body = std::move(body);
    response.headers = std::move(headers);
  }
  task<Result<std::unique_ptr<curl::ResponseStream>>> open(curl::Request request) override {
    while (request.source) {
      CO_TRY(const Bytes piece, co_await request.source());
      if (piece.empty()) break;
      request.body.append(piece.text());
    }
    requests.push_back(std::move(request));
    GABION_CHECK(!answers_.empty(), "the script has an answer for each request");
    auto stream = curl::whole_response(std::move(answers_.front()));
    answers_.pop_front();
    co_return stream;
  }
  std::string header(std::size_t request, std::string_view name) const {
    const auto found = std::ranges::find(requests.at(request).headers, name, &curl::Header::name);
    return found == requests[request].headers.end() ? "" : found->value;
  }

  std::vector<curl::Request> requests;

 private:
  std::deque<curl::Response> answers_;
};

struct Scripted {
  Scripted() {
    Settings settings;
    settings.url = "http://s3.example:9000/";
    settings.access_key = "key";
    settings.secret_key = "secret";
    settings.session_token = "token";
    client = HttpClient::make(world.clock(), settings, script).value();
  }
  sim::SimWorld world{1};
  const std::shared_ptr<Script> script = std::make_shared<Script>();
  std::shared_ptr<Client> client;
};

std::string error_xml(const std::string& code, const std::string& more = {}) {
  return "<Error><Code>" + code + "</Code><Message>a\x1b[m</Message>" + more + "</Error>";
}

TEST_CASE_METHOD(Scripted, "errors name their cause, and say whether a retry helps") {
  const std::vector<std::tuple<unsigned, std::string, Errc, bool>> cases = {
      {503, "SlowDown", Errc::exhausted, true},        {400, "ExpiredToken", Errc::denied, false},
      {403, "QuotaExceeded", Errc::exhausted, true},   {404, "NoSuchBucket", Errc::not_found, false},
      {200, "InternalError", Errc::unavailable, true}, {301, "PermanentRedirect", Errc::invalid, false}};
  for (const auto& [status, code, kind, retries] : cases) {
    script->answer(status, error_xml(code));
    const Error error = world.run(client->list_objects("b", {})).error();
    CHECK(error.code == kind);
    CHECK(error_code(error) == code);
    CHECK(retry_helps(error) == retries);
    CHECK(error.message.find('\x1b') == std::string::npos);
  }
  for (const unsigned status : {200U, 502U}) {
    script->answer(status, "<html>Bad Gateway</html>");
    const Error error = world.run(client->list_buckets()).error();
    CHECK(retry_helps(error));
    CHECK(error_code(error).empty());
  }
}

TEST_CASE_METHOD(Scripted, "a request is signed again for the region that the server names, which is remembered") {
  script->answer(400, error_xml("AuthorizationHeaderMalformed", "<Region>eu-west-3</Region>"));
  script->answer(204);
  script->answer(204);
  CHECK(world.run(client->remove({"b", "../a b+", "v/1"})).has_value());
  CHECK(world.run(client->remove({"b", "k"})).has_value());
  CHECK(script->requests[1].url == "http://s3.example:9000/b/../a%20b%2B?versionId=v%2F1");
  CHECK(script->header(2, "Authorization").find("/eu-west-3/s3/") != std::string::npos);
  CHECK(script->header(2, "X-Amz-Security-Token") == "token");
}

TEST_CASE_METHOD(Scripted, "an upload whose completion fails with the status 200 is aborted") {
  script->answer(200, "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>");
  script->answer(200, "", {{"etag", "\"1\""}});
  script->answer(200, "", {{"etag", "\"2\""}});
  script->answer(200, "  \n" + error_xml("InternalError"));
  script->answer(204);
  PutOptions options;
  options.parts = {3, 2};
  const auto stored = world.run(client->put({"b", "k"}, Body(Bytes::copy_of("abcde")), options));
  CHECK(error_code(stored.error()) == "InternalError");
  CHECK(script->requests[1].body + "|" + script->requests[2].body == "abc|de");
  CHECK(script->header(1, "content-md5") == "kAFQmDzST7DWlj99KOF/cg==");
  CHECK(script->requests.at(4).method == "DELETE");
}

TEST_CASE_METHOD(Scripted, "a range that is ignored and a listing that does not advance are errors") {
  script->answer(200, "whole", {{"content-length", "5"}});
  CHECK_FALSE(world.run(client->get({"b", "k"}, Range{1, 2})).has_value());
  const std::string page =
      "<ListVersionsResult><EncodingType>url</EncodingType><IsTruncated>true</IsTruncated><NextKeyMarker>a+%2B</NextKeyMarker>"
      "<DeleteMarker><Key>a+%2B</Key><LastModified>1970-01-01T00:00:01.250Z</LastModified></DeleteMarker></ListVersionsResult>";
  script->answer(200, page);
  script->answer(200, page);
  ListOptions options;
  const Listing listing = world.run(client->list_versions("b", options)).value();
  CHECK(listing.entries.at(0).key == "a +");
  CHECK(listing.entries[0].modified == 1'250'000);
  options.after = listing.next;
  CHECK_FALSE(world.run(client->list_versions("b", options)).has_value());
}

}  // namespace
}  // namespace gabion::s3client
