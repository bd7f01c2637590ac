// Any bytes as the body of a request: every parser of bodies either refuses them or gives values that keep its promises,
// and what it gives can be written as XML and read again. The first byte chooses the parser.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "common/encoding.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/acl_request.h"
#include "gateway/s3/request_bodies.h"
#include "gateway/s3/tags.h"
#include "gateway/s3/web/cors.h"
#include "gateway/s3/web/website.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::s3;

bool fits_xml(std::string_view text) {
  const auto is_forbidden = [](unsigned char c) { return c < ' ' && c != '\t' && c != '\n' && c != '\r'; };
  return std::ranges::none_of(text, is_forbidden) && text.find("\uFFFE") == std::string_view::npos &&
         text.find("\uFFFF") == std::string_view::npos;
}

void check_delete(std::string body) {
  const auto parsed = parse_delete(std::move(body));
  if (!parsed) return;
  GABION_CHECK(!parsed->keys.empty() && parsed->keys.size() <= 1000, "the number of keys is bounded");
  for (const KeyToDelete& key : parsed->keys) {
    GABION_CHECK(!key.key.empty() && is_valid_utf8(key.key), "keys are text");
    XmlWriter xml("Root");
    xml.text("Key", key.key);
    const auto again = XmlDocument::parse(std::move(xml).finish(), "Root");
    if (!again) continue;
    const bool is_same = again->root().child("Key").text() == key.key;
    GABION_CHECK(is_same == fits_xml(key.key), "a key comes back as it was, unless XML cannot hold it");
  }
}

void check_complete(std::string body) {
  const auto parsed = parse_complete(std::move(body));
  if (!parsed) return;
  GABION_CHECK(!parsed->empty() && parsed->size() <= 10000, "the number of parts is bounded");
  for (const PartToComplete& part : *parsed) GABION_CHECK(part.number >= 1 && part.number <= 10000, "part numbers are");
}

struct EveryTenant final : gateway::iam::FixedCredentials {
  std::optional<Credential> find(std::string_view, std::string_view) const override { return std::nullopt; }
  bool has_tenant(std::string_view name) const override { return name == "gabion" || name == "other"; }
};

void check_acl(std::string body) {
  const auto parsed = parse_acl(EveryTenant(), std::move(body), "gabion");
  if (!parsed) return;
  GABION_CHECK(parsed->grants.size() <= kGrantsMax, "the number of grants is bounded");
  GABION_CHECK(decode_acl(parsed->encode())->grants == parsed->grants, "what is stored is what was asked for");
}

// What is taken is stored in its canonical form, so that must be taken as well.
template <class T>
void check_document(std::string body, std::string_view root, S3Result<T> (*parse)(const XmlDocument&)) {
  const auto document = XmlDocument::parse(std::move(body), root);
  if (!document || !parse(*document)) return;
  const auto again = XmlDocument::parse(document->canonical(), root);
  GABION_CHECK(again.has_value() && parse(*again).has_value(), "a stored document can be read");
}

void check_tags(std::string body) {
  const auto tags = parse_tagging(std::move(body), kObjectTagsMax);
  if (!tags) return;
  GABION_CHECK(tags->size() <= kObjectTagsMax, "the number of tags is bounded");
  const auto again = parse_tag_header(tag_header(*tags));
  GABION_CHECK(again.has_value() && tagging_xml(*again) == tagging_xml(*tags), "tags come back as they were");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  std::string body(reinterpret_cast<const char*>(data + 1), size - 1);
  switch (data[0] % 7) {
    case 0: check_delete(std::move(body)); break;
    case 1: check_complete(std::move(body)); break;
    case 2: (void)parse_create_bucket(std::move(body)); break;
    case 3: check_document(std::move(body), "CORSConfiguration", &parse_cors); break;
    case 4: check_document(std::move(body), "WebsiteConfiguration", &parse_website); break;
    case 5: check_tags(std::move(body)); break;
    default: check_acl(std::move(body)); break;
  }
  return 0;
}
