// Buckets as websites: what browsers get by host name.
#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/access.h"
#include "gateway/s3/web/website_pages.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

gateway::s3::Options with_websites() {
  gateway::s3::Options out;
  out.website_domains = gateway::s3::parse_website_domains({"web.example.com", "acme:Sites.acme.example"});
  return out;
}

const std::string kPublic = R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",
    "Resource":"arn:aws:s3:::site/*"}})";

std::string website_document(const std::string& more) {
  return "<WebsiteConfiguration><IndexDocument><Suffix>index.html</Suffix></IndexDocument>" + more + "</WebsiteConfiguration>";
}

struct WebsiteWorld : S3World {
  WebsiteWorld() : S3World(with_websites()) {
    put("/site");
    put("/site?policy", kPublic);
    put("/site/index.html", "home", {{"content-type", "text/html"}});
    put("/site/docs/index.html", "docs");
    put("/site/oops.html", "lost?");
  }
  Answer visit(const std::string& path, const std::string& method = "GET", Headers headers = {}) {
    headers.push_back({"host", "site.sites.acme.example:8080"});
    return send_unsigned(method, path, std::move(headers));
  }
};

}  // namespace

TEST_CASE("a website shows its index, pages and folders") {
  WebsiteWorld world;
  CHECK(world.visit("/").status == 404);  // not configured
  REQUIRE(world.put("/site?website", website_document("")).status == 200);
  CHECK(world.get("/site?website").element("Suffix") == "index.html");
  const Answer home = world.visit("/");
  CHECK(home.status == 200);
  CHECK(home.body == "home");
  CHECK(home.header("Content-Type") == "text/html");
  CHECK(world.visit("/docs/").body == "docs");
  const Answer folder = world.visit("/docs");
  CHECK(folder.status == 302);
  CHECK(folder.header("Location") == "/docs/");
  CHECK(world.visit("/oops.html?acl&versionId=7").body == "lost?");
  CHECK(world.visit("/", "HEAD").content_length == 4);
  CHECK(world.visit("/", "PUT").status == 405);
  CHECK(world.visit("/index.html", "GET", {{"If-None-Match", home.header("ETag")}}).status == 304);
  CHECK(world.send("DELETE", "/site?website").status == 204);
  CHECK(world.visit("/").status == 404);
}

TEST_CASE("errors of a website are pages for people") {
  WebsiteWorld world;
  world.put("/site?website", website_document(""));
  const Answer plain = world.visit("/none<b>");
  CHECK(plain.status == 403);  // whoever may not list learns of no keys
  CHECK(plain.header("Content-Type") == "text/html; charset=utf-8");
  CHECK(plain.header("x-amz-error-code") == "AccessDenied");
  CHECK(plain.body.find("<h1>403 Forbidden</h1>") != std::string::npos);
  CHECK(plain.body.find("<b>") == std::string::npos);

  world.put("/site?website", website_document("<ErrorDocument><Key>oops.html</Key></ErrorDocument>"));
  const Answer page = world.visit("/none", "GET", {{"Range", "bytes=0-1"}, {"If-Match", "x"}});
  CHECK(page.status == 403);
  CHECK(page.body == "lost?");
  world.put("/site?policy", R"({"Statement":{"Effect":"Allow","Principal":"*","Action":["s3:GetObject","s3:ListBucket"],
      "Resource":["arn:aws:s3:::site","arn:aws:s3:::site/*"]}})");
  CHECK(world.visit("/none").status == 404);
  world.send("DELETE", "/site/oops.html");
  CHECK(world.visit("/none").header("x-amz-error-code") == "NoSuchKey");
}

TEST_CASE("a refusal is held, whatever a website makes of it") {
  for (const char* more : {"", "<ErrorDocument><Key>oops.html</Key></ErrorDocument>",
                           "<RoutingRules><RoutingRule><Condition><HttpErrorCodeReturnedEquals>403</HttpErrorCodeReturnedEquals>"
                           "</Condition><Redirect><HostName>a</HostName></Redirect></RoutingRule></RoutingRules>"}) {
    INFO(more);
    WebsiteWorld world;
    REQUIRE(world.put("/site?website", website_document(more)).status == 200);
    world.visit("/");
    CHECK(world.clock.slept == Duration::zero());
    world.visit("/none");
    CHECK(world.clock.slept == gateway::s3::kRefusalTime);
  }
}

TEST_CASE("only what everybody may read is shown, of the tenant whose domain it is") {
  WebsiteWorld world;
  world.put("/site?website", website_document(""));
  world.send("DELETE", "/site?policy");
  CHECK(world.visit("/").status == 403);
  CHECK(world.send("GET", "/", {{"host", "site.sites.acme.example"}}).status == 403);  // whoever signs
  world.put("/site?policy", kPublic);
  CHECK(world.visit("/").status == 200);
  CHECK(world.send_unsigned("GET", "/", {{"host", "site.web.example.com"}}).status == 404);
  CHECK(world.send_unsigned("GET", "/", {{"host", "other.sites.acme.example"}}).status == 404);
}

TEST_CASE("a website redirects by its rules, and objects redirect by themselves") {
  WebsiteWorld world;
  world.put("/site?website",
            website_document("<RoutingRules>"
                          "<RoutingRule><Condition><KeyPrefixEquals>old/</KeyPrefixEquals></Condition>"
                          "<Redirect><ReplaceKeyPrefixWith>new/</ReplaceKeyPrefixWith></Redirect></RoutingRule>"
                          "<RoutingRule><Condition><KeyPrefixEquals>app/</KeyPrefixEquals>"
                          "<HttpErrorCodeReturnedEquals>403</HttpErrorCodeReturnedEquals></Condition><Redirect>"
                          "<HostName>app.example</HostName><Protocol>https</Protocol><HttpRedirectCode>307</HttpRedirectCode>"
                          "<ReplaceKeyPrefixWith>#!/</ReplaceKeyPrefixWith></Redirect></RoutingRule></RoutingRules>"));
  const Answer moved = world.visit("/old/a%20b");
  CHECK(moved.status == 301);
  CHECK(moved.header("Location") == "http://site.sites.acme.example:8080/new/a%20b");
  const Answer app = world.visit("/app/page");
  CHECK(app.status == 307);
  CHECK(app.header("Location") == "https://app.example/#!/page");
  CHECK(world.visit("/other").status == 403);

  CHECK(world.put("/site/here", "", {{"x-amz-website-redirect-location", "there"}}).code() == "InvalidRedirectLocation");
  CHECK(world.put("/site/here", "", {{"x-amz-website-redirect-location", "/there"}}).status == 200);
  CHECK(world.get("/site/here").header("x-amz-website-redirect-location") == "/there");
  CHECK(world.visit("/here").status == 301);
  CHECK(world.visit("/here").header("Location") == "/there");
  world.put("/site/copy", "", {{"x-amz-copy-source", "/site/here"}});
  CHECK_FALSE(world.get("/site/copy").has("x-amz-website-redirect-location"));

  world.put("/site?website", "<WebsiteConfiguration><RedirectAllRequestsTo><HostName>new.example</HostName>"
                             "</RedirectAllRequestsTo></WebsiteConfiguration>");
  CHECK(world.visit("/a/b").header("Location") == "http://new.example/a/b");
}

TEST_CASE("website configurations that S3 does not have are refused") {
  S3World world;
  world.put("/site");
  const auto rule = [](const std::string& inside) {
    return website_document("<RoutingRules><RoutingRule>" + inside + "</RoutingRule></RoutingRules>");
  };
  const std::string all = "<RedirectAllRequestsTo><HostName>a</HostName></RedirectAllRequestsTo>";
  for (const auto& [body, code] : std::vector<std::pair<std::string, std::string>>{
           {"<WebsiteConfiguration/>", "InvalidArgument"},
           {"<WebsiteConfiguration><IndexDocument><Suffix>a/b</Suffix></IndexDocument></WebsiteConfiguration>",
            "InvalidArgument"},
           {"<WebsiteConfiguration><IndexDocument/></WebsiteConfiguration>", "InvalidArgument"},
           {website_document(all), "InvalidArgument"},
           {website_document("<ErrorDocument/>"), "MalformedXML"},
           {website_document("<RoutingRules/>"), "MalformedXML"},
           {rule("<Condition><KeyPrefixEquals>a</KeyPrefixEquals></Condition>"), "MalformedXML"},
           {rule("<Redirect/>"), "MalformedXML"},
           {rule("<Condition/><Redirect><HostName>a</HostName></Redirect>"), "InvalidRequest"},
           {rule("<Redirect><Protocol>ftp</Protocol></Redirect>"), "InvalidRequest"},
           {rule("<Redirect><HttpRedirectCode>200</HttpRedirectCode></Redirect>"), "InvalidRequest"},
           {rule("<Redirect><ReplaceKeyWith>a</ReplaceKeyWith><ReplaceKeyPrefixWith>b</ReplaceKeyPrefixWith></Redirect>"),
            "InvalidRequest"}}) {
    INFO(body);
    CHECK(world.put("/site?website", body).code() == code);
  }
  CHECK(world.get("/site?website").code() == "NoSuchWebsiteConfiguration");
}
