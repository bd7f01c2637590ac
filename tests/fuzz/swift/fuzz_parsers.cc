// Any bytes as a Swift path, Range, manifest, or account ACL, and as a name in a listing. The first byte chooses.
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "common/encoding.h"
#include "gateway/swift/account/account_acl.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/limits.h"
#include "gateway/swift/object/manifest.h"

namespace {

using namespace gabion;
using namespace gabion::gateway::swift;

void check_path(std::string_view text) {
  GABION_CHECK(decode_leniently(quote(text)) == text, "quoting can be undone");
  if (const auto path = parse_object_path(text)) {
    GABION_CHECK(parse_object_path(path->text()) == path, "a path is parsed as it is written");
  }
  const auto target = parse_target(text);
  if (!target) return;
  GABION_CHECK(target->container.empty() || is_container_name(target->container), "containers have valid names");
  GABION_CHECK(target->object.empty() || !target->container.empty(), "objects are in containers");
  GABION_CHECK(is_valid_utf8(target->object), "names are text");
}

void check_ranges(std::string_view text) {
  for (const std::uint64_t size : {std::uint64_t{0}, std::uint64_t{1000}, std::uint64_t{UINT64_MAX}}) {
    const auto ranges = gateway::http::select_ranges(text, size);
    if (!ranges) continue;
    GABION_CHECK(ranges->size() <= gateway::http::kRangesMax, "ranges are few");
    for (const gateway::http::ByteRange& range : *ranges) {
      GABION_CHECK(range.length > 0 && range.offset < size && range.length <= size - range.offset,
                   "ranges are inside the object");
    }
  }
}

void check_manifest(std::string_view text) {
  const ObjectPath self("c", "self");
  const auto entries = parse_manifest(text, self);
  if (!entries) return;
  for (const ManifestEntry& entry : *entries) {
    GABION_CHECK(entry.path ? *entry.path != self : !entry.data.empty(), "an entry is another object or some data");
  }
}

void check_account_acl(std::string_view text) {
  gateway::objects::Account first, second;
  if (!parse_account_acl(text, first)) return;
  GABION_CHECK(parse_account_acl(format_account_acl(first), second).has_value(), "an ACL is parsed as it is shown");
  GABION_CHECK(first.SerializeAsString() == second.SerializeAsString(), "and is the same again");
}

void check_escaping(std::string_view text) {
  std::string json, xml;
  append_json_string(json, text);
  boost::system::error_code error;
  const boost::json::value parsed = boost::json::parse(json, error);
  GABION_CHECK(!error && (!is_valid_utf8(text) || parsed.as_string() == text), "names survive JSON");
  append_xml_string(xml, text);
  GABION_CHECK(is_valid_utf8(xml) && xml.find_first_of("<>\"") == std::string::npos, "names are no markup");
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr void (*kChecks[])(std::string_view) = {&check_path, &check_ranges, &check_manifest, &check_account_acl,
                                                   &check_escaping};
  if (size > 0) kChecks[data[0] % std::size(kChecks)]({reinterpret_cast<const char*>(data) + 1, size - 1});
  return 0;
}
