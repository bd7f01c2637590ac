#include <catch2/catch_test_macros.hpp>

#include "gateway/aws/uri.h"

using namespace gabion::gateway::s3;

namespace {

std::string path_of(std::string_view target) {
  const auto parsed = RequestTarget::parse(target);
  return parsed ? parsed->path : std::string(parsed.error().code->name);
}

std::string query_of(std::string_view target) {
  const auto parsed = RequestTarget::parse(target);
  return parsed ? canonical_query(*parsed) : std::string(parsed.error().code->name);
}

}  // namespace

TEST_CASE("a path is decoded once and otherwise left alone") {
  CHECK(path_of("/bucket/key") == "/bucket/key");
  CHECK(path_of("/b/file%252Fname") == "/b/file%2Fname");
  CHECK(path_of("/b/a%2Fb") == "/b/a/b");
  CHECK(path_of("/b/a+b") == "/b/a+b");
  CHECK(path_of("//bucket//key") == "//bucket//key");
  CHECK(path_of("/b/a/../b/./c") == "/b/a/../b/./c");
  CHECK(path_of("/b/trailing/") == "/b/trailing/");
  CHECK(path_of("/b/k?x=y?z") == "/b/k");
  CHECK(path_of("/b/%01%1f") == "/b/\x01\x1f");
}

TEST_CASE("targets that URL libraries refuse are taken as they come") {
  CHECK(path_of("/b/gr\xc3\xbc\xc3\x9f") == "/b/gr\xc3\xbc\xc3\x9f");
  CHECK(path_of("/b/a|b[c]d{e}^`\"<>\\") == "/b/a|b[c]d{e}^`\"<>\\");
  CHECK(path_of("/b/a#b;c=d&e") == "/b/a#b;c=d&e");
  CHECK(query_of("/b?marker=(null)") == "marker=%28null%29");
  CHECK(query_of("/b?prefix=gr\xc3\xbc|[]") == "prefix=gr%C3%BC%7C%5B%5D");
}

TEST_CASE("a target that cannot name a key is InvalidURI") {
  for (const std::string_view target : {"", "bucket/key", "*", "/b/%zz", "/b/%", "/b/%4", "/b/%00", "/b/%ff%fe", "/b/\xc3",
                                        "/b?x=%zz", "/b?%=1", "/b/%c0%ae"}) {
    INFO(target);
    CHECK(path_of(target) == "InvalidURI");
  }
}

TEST_CASE("parameters are decoded with plus as a space and kept in order") {
  const auto parsed = RequestTarget::parse("/b?prefix=a+b%20c%2B&acl&x=&prefix=2&&=v");
  REQUIRE(parsed.has_value());
  REQUIRE(parsed->query.size() == 5);
  CHECK(parsed->query[0].name == "prefix");
  CHECK(parsed->query[0].value == "a b c+");
  CHECK(parsed->query[0].raw_value == "a+b%20c%2B");
  CHECK(parsed->query[1].name == "acl");
  CHECK(parsed->query[1].value.empty());
  CHECK(parsed->query[4].name.empty());
  CHECK(parsed->find("prefix")->value == "a b c+");
  CHECK(parsed->find("nothing") == nullptr);
}

TEST_CASE("the canonical query is sorted by encoded name, then encoded value") {
  CHECK(query_of("/") == "");
  CHECK(query_of("/?acl") == "acl=");
  CHECK(query_of("/?Param2=value2&Param1=value1") == "Param1=value1&Param2=value2");
  CHECK(query_of("/?Param1=value2&Param1=Value1") == "Param1=Value1&Param1=value2");
  CHECK(query_of("/?a=1&A=1&b=1&B=1") == "A=1&B=1&a=1&b=1");
  CHECK(query_of("/?Param-3=Value3&Param=Value2&%E1%88%B4=Value1") == "%E1%88%B4=Value1&Param=Value2&Param-3=Value3");
  CHECK(query_of("/?x=%2f%41&y=a+b") == "x=%2FA&y=a%20b");
  CHECK(query_of("/?-._~0aZ=-._~0aZ") == "-._~0aZ=-._~0aZ");
  CHECK(query_of("/?max-keys=2&prefix=J") == "max-keys=2&prefix=J");
}

TEST_CASE("the canonical path escapes once and normalises nothing") {
  const auto canonical = [](std::string_view target) { return canonical_path(*RequestTarget::parse(target)); };
  CHECK(canonical("/") == "/");
  CHECK(canonical("/example/..") == "/example/..");
  CHECK(canonical("//example//") == "//example//");
  CHECK(canonical("/./example") == "/./example");
  CHECK(canonical("/example space/") == "/example%20space/");
  CHECK(canonical("/\xe1\x88\xb4") == "/%E1%88%B4");
  CHECK(canonical("/-._~0123456789ABCXYZabcxyz") == "/-._~0123456789ABCXYZabcxyz");
  CHECK(canonical("/a%7eb%2a(c)") == "/a~b%2A%28c%29");
  CHECK(canonical("/b/file%252Fname") == "/b/file%252Fname");
}

TEST_CASE("a Host below a domain names a bucket; the longest domain counts") {
  const std::vector<std::string> domains = {"example.com", "s3.example.com"};
  CHECK(bucket_of_host("bucket.s3.example.com", domains) == "bucket");
  CHECK(bucket_of_host("bucket.s3.example.com:9000", domains) == "bucket");
  CHECK(bucket_of_host("a.b.S3.Example.COM", domains) == "a.b");
  CHECK(bucket_of_host("s3.example.com", {"s3.example.com"}) == std::nullopt);
  CHECK(bucket_of_host("bucket.example.com", domains) == "bucket");
  CHECK(bucket_of_host("evils3.example.com", {"s3.example.com"}) == std::nullopt);
  CHECK(bucket_of_host(".s3.example.com", {"s3.example.com"}) == std::nullopt);
  CHECK(bucket_of_host("localhost:9000", domains) == std::nullopt);
  CHECK(bucket_of_host("[::1]:9000", domains) == std::nullopt);
  CHECK(bucket_of_host("", domains) == std::nullopt);
}
