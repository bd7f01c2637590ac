// What pages of other sites may do with a bucket: the rules, preflight requests, and the headers of answers.
#include <catch2/catch_test_macros.hpp>

#include "gateway/aws/xml.h"
#include "gateway/s3/web/cors.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using namespace gabion::gateway::s3;
using test::Answer;
using test::S3World;

namespace {

std::string cors_rule(const std::string& inside) { return "<CORSRule>" + inside + "</CORSRule>"; }
std::string cors_document(const std::string& rules) { return "<CORSConfiguration>" + rules + "</CORSConfiguration>"; }

const std::string kRules = cors_document(
    cors_rule("<ID>app</ID><AllowedOrigin>https://*.example.com</AllowedOrigin><AllowedMethod>GET</AllowedMethod>"
         "<AllowedMethod>PUT</AllowedMethod><AllowedHeader>x-amz-*</AllowedHeader><AllowedHeader>Content-Type</AllowedHeader>"
         "<ExposeHeader>ETag</ExposeHeader><MaxAgeSeconds>600</MaxAgeSeconds>") +
    cors_rule("<AllowedOrigin>*</AllowedOrigin><AllowedMethod>HEAD</AllowedMethod>"));

Answer preflight(S3World& world, const std::string& target, const std::string& origin, const std::string& method,
                 const std::string& headers = {}) {
  S3World::Headers sent;
  if (!origin.empty()) sent.push_back({"Origin", origin});
  if (!method.empty()) sent.push_back({"Access-Control-Request-Method", method});
  if (!headers.empty()) sent.push_back({"Access-Control-Request-Headers", headers});
  return world.send_unsigned("OPTIONS", target, sent);
}

}  // namespace

TEST_CASE("a bucket has the CORS rules that it was given, until they are deleted") {
  S3World world;
  world.put("/box");
  CHECK(world.get("/box?cors").code() == "NoSuchCORSConfiguration");
  CHECK(world.put("/box?cors", kRules).status == 200);
  const Answer read = world.get("/box?cors");
  CHECK(read.element("ID") == "app");
  CHECK(read.elements("AllowedMethod") == std::vector<std::string>{"GET", "PUT", "HEAD"});
  CHECK(world.put("/box?cors", read.body).status == 200);  // what was read can be written
  CHECK(world.send("DELETE", "/box?cors").status == 204);
  CHECK(world.get("/box?cors").code() == "NoSuchCORSConfiguration");
}

TEST_CASE("rules that S3 does not have are refused") {
  const std::string good = "<AllowedOrigin>*</AllowedOrigin><AllowedMethod>GET</AllowedMethod>";
  std::string many;
  for (int i = 0; i < 101; ++i) many += cors_rule(good);
  for (const auto& [body, code] : std::vector<std::pair<std::string, std::string>>{
           {cors_document(""), "MalformedXML"},
           {cors_document(cors_rule("<AllowedOrigin>*</AllowedOrigin>")), "MalformedXML"},
           {cors_document(cors_rule("<AllowedMethod>GET</AllowedMethod>")), "MalformedXML"},
           {cors_document(cors_rule(good + "<Colour>blue</Colour>")), "MalformedXML"},
           {cors_document(cors_rule(good + "<MaxAgeSeconds>soon</MaxAgeSeconds>")), "MalformedXML"},
           {cors_document(cors_rule(good + "<AllowedMethod>PATCH</AllowedMethod>")), "InvalidRequest"},
           {cors_document(cors_rule(good + "<AllowedOrigin>http://*.*</AllowedOrigin>")), "InvalidRequest"},
           {cors_document(cors_rule(good + "<AllowedHeader>x-*-*</AllowedHeader>")), "InvalidRequest"},
           {cors_document(cors_rule(good + "<ExposeHeader>*</ExposeHeader>")), "InvalidRequest"},
           {cors_document(many), "InvalidRequest"}}) {
    S3World world;
    world.put("/box");
    INFO(body.substr(0, 200));
    CHECK(world.put("/box?cors", body).code() == code);
    CHECK(world.get("/box?cors").status == 404);
  }
}

TEST_CASE("a preflight request is answered by the first rule that allows it") {
  S3World world;
  world.put("/box");
  CHECK(preflight(world, "/acme:box/key", "https://a.example.com", "GET").code() == "AccessForbidden");
  world.put("/box?cors", kRules);
  const Answer allowed = preflight(world, "/acme:box/key", "https://a.example.com", "PUT", "X-Amz-Date, content-type");
  CHECK(allowed.status == 200);
  CHECK(allowed.header("Access-Control-Allow-Origin") == "https://a.example.com");
  CHECK(allowed.header("Access-Control-Allow-Methods") == "GET, PUT");
  CHECK(allowed.header("Access-Control-Allow-Headers") == "x-amz-date, content-type");
  CHECK(allowed.header("Access-Control-Expose-Headers") == "ETag");
  CHECK(allowed.header("Access-Control-Allow-Credentials") == "true");
  CHECK(allowed.header("Access-Control-Max-Age") == "600");
  CHECK(allowed.header("Vary") == "Origin, Access-Control-Request-Headers, Access-Control-Request-Method");
  CHECK(preflight(world, "/acme:box", "https://elsewhere", "HEAD").header("Access-Control-Allow-Origin") == "*");

  const Answer refused = preflight(world, "/acme:box/key", "https://a.example.com", "DELETE");
  CHECK(refused.status == 403);
  CHECK(refused.element("Method") == "DELETE");
  CHECK(refused.element("ResourceType") == "OBJECT");
  CHECK(preflight(world, "/acme:box/key", "https://a.example.com", "GET", "authorization").status == 403);
  CHECK(preflight(world, "/acme:box/key", "https://example.com", "GET").status == 403);
  // Nobody learns by it which buckets there are.
  world.put("/bare");
  for (const char* target : {"/acme:none/key", "/acme:bare/key"}) {
    CHECK(preflight(world, target, "https://a.example.com", "DELETE").body == refused.body);
  }
  CHECK(preflight(world, "/acme:box/key", "", "GET").code() == "BadRequest");
  CHECK(preflight(world, "/acme:box/key", "https://a.example.com", "").code() == "BadRequest");
}

TEST_CASE("the preflight request of a presigned URL is about the bucket of who signed it") {
  S3World world;
  world.put("/box");
  world.put("/box?cors", kRules);
  const std::string url = test::presign(world.head("PUT", "/box/key")).target;
  CHECK(preflight(world, url, "https://a.example.com", "PUT").status == 200);
  CHECK(preflight(world, "/box/key", "https://a.example.com", "PUT").status == 403);  // of the default tenant, which has none
}

TEST_CASE("answers to pages of other sites say that they may be read, errors too") {
  S3World world;
  world.put("/box");
  world.put("/box/key", "text");
  const auto origin = [&](const std::string& method, const std::string& target, const std::string& from) {
    return world.send(method, target, {{"Origin", from}}).header("Access-Control-Allow-Origin");
  };
  CHECK(origin("GET", "/box/key", "https://a.example.com").empty());
  world.put("/box?cors", kRules);
  CHECK(origin("GET", "/box/key", "https://a.example.com") == "https://a.example.com");
  CHECK(origin("GET", "/box/none", "https://a.example.com") == "https://a.example.com");
  CHECK(origin("GET", "/box/key", "https://other").empty());
  CHECK(origin("DELETE", "/box/none", "https://a.example.com").empty());
  CHECK_FALSE(world.get("/box/key").has("Vary"));
  const Answer denied = world.send_unsigned("GET", "/acme:box/key", {{"Origin", "https://a.example.com"}});
  CHECK(denied.status == 403);
  CHECK(denied.header("Access-Control-Allow-Origin") == "https://a.example.com");
}
