// Any bytes as a WebDAV body, URL or header. The first byte chooses.
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "gateway/objects/trees.h"
#include "gateway/webdav/headers.h"
#include "gateway/webdav/location.h"
#include "gateway/webdav/lock_table.h"
#include "gateway/webdav/media_types.h"
#include "gateway/webdav/origins.h"
#include "gateway/webdav/properties.h"
#include "gateway/webdav/stated_digests.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::webdav;

// A response declares namespaces again where the request did so once, and may then be beyond the limits for requests.
void check_well_formed(const std::string& responses) {
  const auto parsed = parse_xml(std::string(kMultistatusStart) + responses + std::string(kMultistatusEnd));
  GABION_CHECK(parsed || parsed.error().message.find("more than") != std::string::npos, "responses are well-formed");
}

void check_description(const Description& subject, const PropertyQuery& query) {
  std::string response;
  append_description(response, subject, query);
  check_well_formed(response);
}

void check_bodies(std::string_view text) {
  if (const auto root = parse_xml(text)) {
    const std::string markup = to_markup(*root);
    const auto again = parse_xml(markup);
    GABION_CHECK(!again || again->inner_text() == root->inner_text(), "text survives being written");
    check_well_formed(markup);
  }
  Description subject;
  if (const auto query = parse_propfind(text)) check_description(subject, *query);
  if (const auto updates = parse_proppatch(text)) {
    const Patched patched = patch_properties(&subject.stored, *updates, "/");
    check_well_formed(patched.response);
    GABION_CHECK(subject.stored.ByteSizeLong() <= (patched.applied ? kPropertiesBytesMax : 0), "a patch is bounded and atomic");
    check_description(subject, PropertyQuery());
  }
  if (const auto wish = parse_lockinfo(text)) {
    Lock lock;
    lock.set_owner(wish->owner);
    check_well_formed(active_lock(lock, "disk", 0));
  }
}

void check_url(std::string_view text) {
  check_well_formed(xml_text(text));
  gateway::http::RequestHead head;
  head.headers = {{"host", "disk.test"}, {"destination", std::string(text)}};
  head.target = text;
  check_well_formed(requested_href(head));
  GABION_CHECK(!is_mounted(text) || !is_server_root(text), "the mount is below the root");
  const auto location = parse_destination(head);
  if (!location) return;
  const auto again = parse_location(href_of(location->disk, location->path, true));
  GABION_CHECK(again && *again == *location, "a URL is parsed as it is written");
  GABION_CHECK(("/" + location->path + "/").find("/../") == std::string::npos, "a path stays in its disk");
  GABION_CHECK(location->path.empty() || gateway::objects::check_path(location->path), "a path has one spelling");
}

void check_headers(std::string_view text) {
  const std::uint64_t seconds = parse_timeout(text);
  GABION_CHECK(seconds >= 1 && seconds <= kLockSecondsMax, "locks expire");
  for (const std::string_view header : {"content-digest", "digest", "oc-checksum", "content-md5"}) {
    StatedDigests digests;
    if (digests.read(header, text)) GABION_CHECK(digests.read(header, text).has_value(), "a header agrees with itself");
  }
  GABION_CHECK(!gateway::objects::parse_unix_time(text) || text.find_first_of("0123456789") != std::string_view::npos,
               "a time has digits");
  GABION_CHECK(lists_etag(text, "a", true) || !lists_etag(text, "a", false), "a strong match is a weak one too");
  if (const auto sent = parse_basic(text)) GABION_CHECK(sent->user.find(':') == std::string::npos, "a colon ends the user");
  GABION_CHECK(!is_application_origin(text) || !text.starts_with("https:"), "no web page is an application");
  GABION_CHECK(!choose_media_type("a.txt", text, "").empty(), "a file has a type");
  GABION_CHECK(!parse_lock_token(text).starts_with('<'), "a token has no brackets");
  const auto lists = parse_if(text);
  if (!lists) return;
  for (const IfList& list : *lists) GABION_CHECK(!list.conditions.empty(), "no list holds for want of conditions");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr void (*kChecks[])(std::string_view) = {&check_bodies, &check_url, &check_headers};
  if (size > 0) kChecks[data[0] % std::size(kChecks)]({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
