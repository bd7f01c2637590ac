// Paths, temporary URLs, Accept headers, remapped hosts and listing pages.
#include "gateway/swift/web/accept.h"
#include "gateway/swift/web/listing_page.h"
#include "gateway/swift/web/signature.h"
#include "tests/unit/swift_front/front_world.h"

namespace gabion::test {
namespace {

// The messages that would allow the request, or the reason why none would.
std::string temp_url_messages(std::string_view method, std::string_view path, const std::string& parameters) {
  const auto url = front::TempUrl::parse(front::Query(parameters + "&temp_url_expires=200&temp_url_sig=" + std::string(40, '0')));
  if (!url) return url.error().message;
  const auto messages = url->messages(method, front::Path::parse(path).value(), "192.0.2.7:1", 100);
  if (!messages) return messages.error().message;
  std::string out;
  for (const std::string& message : *messages) out += message + ";";
  return out;
}

}  // namespace

TEST_CASE("a Swift path is decoded before it is split") {
  const auto path = front::Path::parse("/v1/a/c%2F/o%20%zz+%4").value();
  CHECK(path.container == "c");
  CHECK(path.object == "/o %zz+%4");
  CHECK(path.encode(path.container, path.object) == "/v1/a/c//o%20%25zz%2B%254");
  CHECK(front::Path::parse("/v1/a/c/%41")->object == "A");
  CHECK(front::Path::parse("/v1/a/c/")->object.empty());
  for (const auto* bad : {"/v1", "/v1/", "/v1//c", "/v1/a//o", "/v2/a", "v1/a"}) CHECK(!front::Path::parse(bad));
  CHECK(front::Query("a&b=1+%2B=&b=2").find("b") == "1 +=");
}

TEST_CASE("signatures of all three digests verify") {
  constexpr std::string_view kMessage = "GET\n2000000000\n/v1/AUTH_a/c/o b";
  for (const auto* text :
       {"03691dd75a15546bf95da1a761ee084f92dde70c", "a79facf6379bfc78234dcd3ab512223c0e8ed71308e4fcafdd2af29fcc8335e2",
        "sha512:aKAcsgXvphmetFJR3ARq3KknYlyLmvDmCbHgmYud4skrTytcaEx7ncBC7V4tZBX_Y5V6EqhdN_DzSCSmZP6oSg"}) {
    const auto signature = front::Signature::parse(text).value();
    CHECK(signature.signs(kMessage, "key"));
    CHECK(!signature.signs(kMessage, "other"));
    CHECK(!signature.signs("PUT", "key"));
  }
  for (const auto* bad : {"", "abcd", "sha1:", "md5:AAAAAAAAAAAAAAAAAAAAAA", "sha256:AAAAAAAAAAAAAAAAAAAAAAAAAAA"}) {
    CHECK(!front::Signature::parse(bad));
  }
}

TEST_CASE("a temporary URL covers its method, time, path, prefix and addresses") {
  CHECK(temp_url_messages("PUT", "/v1/a/c/o", "") == "PUT\n200\n/v1/a/c/o;");
  CHECK(temp_url_messages("HEAD", "/v1/a/c/o", "") ==
        "GET\n200\n/v1/a/c/o;HEAD\n200\n/v1/a/c/o;PUT\n200\n/v1/a/c/o;POST\n200\n/v1/a/c/o;");
  CHECK(temp_url_messages("GET", "/v1/a/c/op", "temp_url_prefix=o&temp_url_ip_range=192.0.2.0/24") ==
        "ip=192.0.2.0/24\nGET\n200\nprefix:/v1/a/c/o;");
  CHECK(temp_url_messages("GET", "/v1/a/c/o", "temp_url_expires=1970-01-01T00:02:00Z") == "GET\n120\n/v1/a/c/o;");
  CHECK(temp_url_messages("GET", "/v1/a/c", "temp_url_prefix=") == "GET\n200\nprefix:/v1/a/c/;");
  CHECK(temp_url_messages("DELETE", "/v1/a/c", "temp_url_prefix=") == "the path does not name an object");
  CHECK(temp_url_messages("GET", "/v1/a", "temp_url_prefix=") == "the path does not name an object");
  CHECK(temp_url_messages("GET", "/v1/a/c/", "") == "the path does not name an object");
  CHECK(temp_url_messages("COPY", "/v1/a/c/o", "") == "the method is not allowed");
  CHECK(temp_url_messages("GET", "/v1/a/c/o", "temp_url_expires=100") == "it has expired");
  CHECK(temp_url_messages("GET", "/v1/a/c/o", "temp_url_prefix=p") == "the object is outside temp_url_prefix");
  CHECK(temp_url_messages("GET", "/v1/a/c/o", "temp_url_ip_range=192.0.3.0/24") == "the client is outside temp_url_ip_range");
}

TEST_CASE("a file name cannot leave its Content-Disposition") {
  front::TempUrl url;
  CHECK(url.disposition("d/a b\"\r\n/", "") == "attachment; filename=\"a b%22%0D%0A\"; filename*=UTF-8''a%20b%22%0D%0A");
  CHECK(url.disposition("a", "stored") == "stored");
  url.show_inline = true;
  CHECK(url.disposition("a", "stored") == "inline");
  url.filename = "b";
  CHECK(url.disposition("a", "stored") == "inline; filename=\"b\"; filename*=UTF-8''b");
}

TEST_CASE("the best media type follows weights and specificity") {
  constexpr std::string_view kOffers[] = {"text/plain", "application/json"};
  const auto best = [&](std::string_view accept) { return front::best_media_type(accept, kOffers); };
  CHECK(best("") == "text/plain");
  CHECK(best("*/*, Application/JSON") == "application/json");
  CHECK(best("application/json;q=0.5, text/*;q=0.75") == "text/plain");
  CHECK(best("text/plain; q=0, */*") == "application/json");
  CHECK(best("image/png").empty());
}

TEST_CASE("a host below a Swift domain names an account and a container") {
  sim::SimWorld world{1};
  front::Site site(world.clock());
  site.domains = {"test", "swift.test"};
  CHECK(site.remap("acme.swift.test:80") == "/v1/AUTH_acme");
  CHECK(site.remap("My.Photos.AUTH-acme.Swift.test") == "/v1/AUTH_acme/My.Photos");
  CHECK(site.remap("a%2Fb.auth_acme.swift.test") == "/v1/AUTH_acme/a%252Fb");
  CHECK(!site.remap("swift.test"));
  CHECK(!site.remap("acme.latest"));
}

TEST_CASE("a name in a listing page cannot reverse its own text") {
  front::ListingPage page;
  page.entries = front::parse_listing(R"([{"name":"a\u202etxt.exe\u2067\u2026"}])").value();
  CHECK(page.render().find(">a\ufffdtxt.exe\ufffd\u2026<") != std::string::npos);
}

TEST_CASE("names in a listing page stay text") {
  front::ListingPage page;
  page.title = page.prefix = "<b>/";
  page.style_sheet = "/\"><script>";
  page.has_more = true;
  page.entries =
      front::parse_listing(R"([{"subdir":"<b>/<i>/"},{"name":"<b>/javascript:a'\"","bytes":3,"content_type":"\"><u>"}])").value();
  const std::string html = page.render();
  for (const auto* markup : {"<b>", "<i>", "<u>", "<script>"}) CHECK(html.find(markup) == std::string::npos);
  CHECK(html.find(R"(<a href="./javascript%3Aa%27%22">javascript:a&#39;&quot;</a>)") != std::string::npos);
  CHECK(html.find(R"(href="./?marker=%3Cb%3E/javascript%3Aa%27%22")") != std::string::npos);
}

}  // namespace gabion::test
