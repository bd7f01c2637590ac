// Reads what the server sends, and trusts none of it. Ids and digests become raw bytes. Revisions, ETags and upload ids are
// checked so that they can go into headers and XML as they are. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/feed.h"
#include "client/sync/remote/account.h"
#include "client/sync/remote/failure.h"
#include "client/sync/remote/outline.h"

namespace gabion::sync::remote {

namespace json = boost::json;

// The first character of a node's locator says whether the server has its digest. The engine may learn one from the bytes.
inline constexpr char kWithDigest = '+', kWithoutDigest = '-';

inline constexpr std::size_t kIdBytes = 16;

// As the API writes the id of a node.
std::string id_text(std::string_view id);

std::optional<json::object> parse_object(std::string_view text);
// The error of the disk API or of S3, if the body is one.
std::optional<Refusal> parse_refusal(int status, std::string_view body);
std::optional<Refusal> refusal_in(const json::object& document, int status);

Outcome<ListingPage> read_listing(const json::object& document);
Outcome<FeedPage> read_changes(const json::object& document);
Outcome<RestorePoint> read_restore_point(const json::object& document);
// Absent unless the failure is the refusal of a cursor.
std::optional<FeedPage> refused_page(const Failure& failure);
// Of a batch of `count` operations.
Outcome<std::vector<Outcome<>>> read_results(const json::object& document, std::size_t count);

// Absent for each result that has no data.
std::vector<std::optional<std::string>> read_contents(const json::object& document);
// Without those that are malformed.
std::vector<std::string> read_approvals(const json::object& document);
Outcome<std::vector<Outline::Piece>> read_pieces(const json::object& document);

Outcome<Approval> read_approval(const json::object& document);
Outcome<DeviceKey> read_device_key(const json::object& document);
Outcome<std::vector<OpenFile>> read_open_files(const json::object& document);
Outcome<std::vector<DiskInfo>> read_disks(const json::object& document);
Outcome<std::uint64_t> read_size_of_files(const json::object& document);
Outcome<Link> read_link(const json::object& document);
Outcome<DiskEntry> read_entry(const json::object& document);

struct EntryPage {
  std::vector<DiskEntry> entries;
  std::string next;
};
Outcome<EntryPage> read_entries(const json::object& document, std::string_view member);

struct StoredPart {
  std::uint64_t number = 0;
  std::string etag;
  std::string digest;
  std::uint64_t size = 0;
};
struct PartPage {
  std::vector<StoredPart> parts;
  bool is_truncated = false;
};
bool has_xml_root(std::string_view text, std::string_view root);
Outcome<std::string> parse_upload_id(std::string_view text);
Outcome<PartPage> parse_parts(std::string_view text);
// Without its quotes.
Outcome<std::string> parse_etag(std::string_view text);
Outcome<std::string> read_etag(const json::object& document);

}  // namespace gabion::sync::remote
