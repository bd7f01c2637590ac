// What the sync client reads from the server and from the user.
#include "client/sync/remote/responses.h"

#include <catch2/catch_test_macros.hpp>

#include "client/sync/remote/outline.h"

namespace gabion::sync::remote {
namespace {

// A listing of one file, with these members changed.
Outcome<ListingPage> listing_with(const json::object& changed) {
  json::object node{{"id", std::string(32, 'a')}, {"parent", "root"}, {"name", "file"}, {"kind", "file"},
                    {"revision", "r1"},           {"content", "c1"},  {"size", 5},      {"mtime_ns", -7}};
  for (const auto& member : changed) node[member.key()] = member.value();
  json::object document{{"cursor", "c"}};
  document["nodes"].emplace_array().push_back(node);
  return read_listing(document);
}

TEST_CASE("a node has raw ids") {
  const auto page = listing_with({{"mode", 0744}});
  REQUIRE(page.has_value());
  const RemoteNode& node = page->nodes.at(0);
  CHECK(node.id == std::string(16, '\xaa'));
  CHECK(node.parent == kRootId);
  CHECK(node.attributes == Attributes{-7, true});
  CHECK(listing_with({{"id", "root"}})->nodes.empty());
}

TEST_CASE("a digest counts only if it is over the parts that hashing uses") {
  const std::string hex(64, '1');
  const auto is_kept = [&](std::uint64_t size, const std::string& suffix) {
    const auto page = listing_with({{"size", static_cast<std::int64_t>(size)}, {"digest", hex + suffix}});
    return digest_text(page->nodes.at(0).digest) == hex + suffix;
  };
  CHECK(is_kept(64 * MiB, ""));
  CHECK(is_kept(64 * MiB + 1, "-2"));
  CHECK(!is_kept(64 * MiB + 1, ""));
  CHECK(!is_kept(64 * MiB + 1, "-9"));
  CHECK(!is_kept(10 * MiB, "-1"));
  CHECK(!is_kept(10 * MiB, "-2"));
}

TEST_CASE("a node that could not be stored or put into a header fails its whole page") {
  const json::object wrong{{"id", "../../etc"}, {"parent", 7},    {"revision", "r\r\nHost: other"},
                           {"content", ""},     {"kind", "link"}, {"size", -1}};
  for (const auto& member : wrong) {
    INFO(member.key());
    json::object changed;
    changed[member.key()] = member.value();
    CHECK(!listing_with(changed));
  }
  CHECK(!read_listing(*parse_object(R"({"nodes": [], "cursor": "c", "next": 1})")));
  CHECK(!read_listing(*parse_object(R"({"cursor": "c"})")));
  CHECK(!read_results(*parse_object(R"({"results": [{}]})"), 2));
  CHECK(!parse_object(std::string(100'000, '[')));
}

TEST_CASE("a failure that follows the status 200 is still a failure") {
  const auto explained = [](std::string_view body) { return explain(parse_refusal(200, body).value(), Access::write); };
  CHECK(explained("  <Error><Code>InternalError</Code></Error>").is_transient);
  CHECK(explained(R"(  {"error": {"code": "StaleRevision", "message": "Changed."}})").code == Errc::conflict);
  CHECK(!parse_refusal(200, "<CompleteMultipartUploadResult/>"));
}

TEST_CASE("the server's text cannot control a terminal") {
  CHECK(printable("a\x1b[2J\n\xc2\x9b\xff年") == "a?[2J???年");
  CHECK(printable(std::string(299, 'x') + "年").size() == 299);
}

TEST_CASE("addresses as people type them") {
  const auto parsed = [](std::string_view text) {
    const auto address = parse_address(text);
    return address ? address->origin + " " + address->disk : "refused";
  };
  CHECK(parsed(" HTTPS://NAS.example:443/Photos/ \r\n") == "https://nas.example photos");
  CHECK(parsed("nas.example:9000") == "https://nas.example:9000 ");
  CHECK(parsed("http://[::1]:9000/acme:files") == "http://[::1]:9000 acme:files");
  for (const char* text : {"", "ftp://nas/a", "https://me:secret@nas/a", "nas:99999", "nas/a?b", "na s"}) {
    INFO(text);
    CHECK(parsed(text) == "refused");
  }
  CHECK(parse_address("https://nas/Disk//Tax #2/100% sure?")->subfolder == "Tax #2/100% sure?");
  CHECK(is_loopback("http://127.0.0.1:9000"));
  CHECK(!is_loopback("http://127.0.0.1.example"));
}

}  // namespace
}  // namespace gabion::sync::remote
