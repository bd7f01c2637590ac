// Any bytes as a response of the server, an address, or a file in the state folder of the sync client.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/sync/names.h"
#include "client/sync/remote/outline.h"
#include "client/sync/remote/responses.h"
#include "client/sync/remote/state_folder.h"
#include "common/check.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

void check_shown(std::string_view text) {
  GABION_CHECK(is_valid_utf8(text) && text.size() < KiB, "a message is short text");
  for (const char c : text) GABION_CHECK(static_cast<unsigned char>(c) >= ' ', "a message has no control characters");
}

void check_token(std::string_view text) {
  GABION_CHECK(text.find_first_of("\r\n <>&") == std::string_view::npos, "a token fits a header and XML");
}

void check_nodes(const std::vector<RemoteNode>& nodes) {
  for (const RemoteNode& node : nodes) {
    GABION_CHECK(node.id.size() == kIdBytes && (node.parent == kRootId || node.parent.size() == kIdBytes), "ids have their size");
    GABION_CHECK(node.name.size() <= kPathBytesMax && node.size <= 5 * TiB, "a node is bounded");
    check_token(node.revision);
  }
}

void check_json(std::string_view text) {
  const auto document = parse_object(text);
  if (!document) return;
  if (const auto page = read_listing(*document)) check_nodes(page->nodes);
  (void)read_restore_point(*document);
  if (const auto page = read_changes(*document)) check_nodes(page->changes);
  if (const auto results = read_results(*document, 2)) {
    for (const Outcome<>& result : *results) check_shown(result ? "" : result.error().message);
  }
  GABION_CHECK(read_contents(*document).empty() || document->contains("results"), "contents come from results");
  if (const auto key = read_device_key(*document)) check_token(key->access_key);
  if (const auto link = read_link(*document)) GABION_CHECK(link->url.starts_with("http"), "a link is a web address");
  if (const auto approval = read_approval(*document)) check_shown(approval->code);
  if (const auto etag = read_etag(*document)) check_token(*etag);
  (void)read_approvals(*document);
  (void)read_pieces(*document);
  (void)read_disks(*document);
  (void)read_size_of_files(*document);
  (void)read_open_files(*document);
  (void)read_entries(*document, "entries");
}

void check_xml(std::string_view text) {
  if (const auto id = parse_upload_id(text)) check_token(*id);
  if (const auto page = parse_parts(text)) {
    for (const StoredPart& part : page->parts) check_token(part.etag);
  }
}

void check_state(std::string_view text) {
  if (const auto upload = PendingUpload::decode(text)) {
    GABION_CHECK(PendingUpload::decode(upload->encode()) == upload, "an upload round-trips");
  }
  const std::string sealed = std::string(text) + sha256(as_bytes(text));
  if (const auto outline = Outline::decode(sealed)) {
    GABION_CHECK(outline->encode() == sealed, "an outline round-trips");
    (void)find_matches(*outline, *outline);
  }
}

void check_input(std::string_view text) {
  if (const auto refusal = parse_refusal(403, text)) check_shown(explain(*refusal, Access::write).message);
  check_shown(explain_foreign("https://host", 302, text).message);
  if (const auto address = parse_address(text)) check_shown(address->origin);
  check_json(text);
  check_xml(text);
  check_state(text);
}

}  // namespace
}  // namespace gabion::sync::remote

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gabion::sync::remote::check_input(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
