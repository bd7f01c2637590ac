#include "client/sync/remote/responses.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <pugixml.hpp>

#include "client/sync/names.h"
#include "common/digest_parts.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync::remote {
namespace {

constexpr std::size_t kTokenBytesMax = 256;
constexpr std::size_t kPositionBytesMax = 4 * KiB;
constexpr std::int64_t kFileBytesMax = 5 * TiB;
constexpr std::int64_t kOwnerMayExecute = 0100;

// Empty unless the member is a string.
std::string_view text_in(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains(name);
  return value && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

std::optional<std::int64_t> integer_in(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains(name);
  return value && value->is_int64() ? std::optional(value->get_int64()) : std::nullopt;
}

bool flag_in(const json::object& object, std::string_view name) {
  const json::value* const value = object.if_contains(name);
  return value && value->is_bool() && value->get_bool();
}

// Calls `read` with each element of the array `name`.
template <class T, class Read>
Outcome<std::vector<T>> read_array(const json::object& document, std::string_view name, const Read& read) {
  const json::value* const list = document.if_contains(name);
  if (!list || !list->is_array()) return malformed_response();
  std::vector<T> out;
  for (const json::value& element : list->get_array()) {
    if (!element.is_object()) return malformed_response();
    TRY(T value, read(element.get_object()));
    out.push_back(std::move(value));
  }
  return out;
}

Outcome<std::string> checked_token(std::string_view text) {
  const auto is_plain = [](char c) { return c > ' ' && c <= '~' && std::string_view("\"&<>").find(c) == std::string_view::npos; };
  if (text.empty() || text.size() > kTokenBytesMax || !std::ranges::all_of(text, is_plain)) return malformed_response();
  return std::string(text);
}

// A cursor or the token of a page.
Outcome<std::string> position_in(const json::object& document, std::string_view name, bool is_required) {
  const std::string_view text = text_in(document, name);
  if (text.size() > kPositionBytesMax || (text.empty() && (is_required || document.contains(name)))) return malformed_response();
  return std::string(text);
}

Outcome<std::string> checked_id(std::string_view text) {
  if (text == kRootId) return std::string(kRootId);
  auto id = text.size() == 2 * kIdBytes ? hex_decode(text) : std::nullopt;
  if (!id) return malformed_response();
  return *std::move(id);
}

// An S3 upload in other parts than ours has another suffix, or no digest.
std::string comparable_digest(std::string_view text, std::uint64_t size) {
  const std::uint64_t parts = digest_part_count(size);
  const std::string_view digits = text.substr(0, 2 * kSha256Bytes);
  const auto raw = hex_decode(digits);
  if (!raw || raw->size() != kSha256Bytes) return {};
  return text.substr(digits.size()) == (parts == 1 ? "" : fmt::format("-{}", parts)) ? file_digest(*raw, parts) : std::string();
}

Outcome<RemoteNode> read_node(const json::object& object) {
  RemoteNode node;
  TRY(node.id, checked_id(text_in(object, "id")));
  const std::string_view kind = text_in(object, "kind");
  if (kind != "file" && kind != "folder") return malformed_response();
  node.kind = kind == "file" ? Kind::file : Kind::folder;
  if (node.id == kRootId) return node;
  TRY(node.parent, checked_id(text_in(object, "parent")));
  TRY(node.revision, checked_token(text_in(object, "revision")));
  node.name = text_in(object, "name").substr(0, kPathBytesMax);  // what is cut is still too long for a name
  node.deleted = flag_in(object, "deleted");
  node.moved_away = flag_in(object, "moved_away");
  if (node.kind == Kind::folder) return node;
  TRY(node.content, checked_token(text_in(object, "content")));
  const auto size = integer_in(object, "size");
  if (!size || *size < 0 || *size > kFileBytesMax) return malformed_response();
  node.size = static_cast<std::uint64_t>(*size);
  node.digest = comparable_digest(text_in(object, "digest"), node.size);
  if (object.contains("kms_key")) {
    TRY(node.kms_key, checked_token(text_in(object, "kms_key")));
  }
  if (object.contains("locator")) {
    TRY(node.locator, checked_token(text_in(object, "locator")));
    node.locator.insert(0, 1, node.digest.empty() ? kWithoutDigest : kWithDigest);
  }
  node.attributes.mtime_ns = integer_in(object, "mtime_ns").value_or(0);
  node.attributes.executable = (integer_in(object, "mode").value_or(0) & kOwnerMayExecute) != 0;
  return node;
}

Outcome<std::vector<RemoteNode>> read_nodes(const json::object& document, std::string_view name) {
  TRY(auto nodes, read_array<RemoteNode>(document, name, read_node));
  const json::value* const stored = document.if_contains("stored_us");
  if (const json::array* const times = stored ? stored->if_array() : nullptr; times && times->size() == nodes.size()) {
    for (std::size_t i = 0; i < nodes.size(); ++i) nodes[i].stored_us = (*times)[i].is_int64() ? (*times)[i].get_int64() : 0;
  }
  std::erase_if(nodes, [](const RemoteNode& node) { return node.id == kRootId; });
  return nodes;
}

Outcome<std::vector<std::string>> texts_in(const json::object& document, std::string_view name) {
  std::vector<std::string> texts;
  const json::value* const list = document.if_contains(name);
  if (list == nullptr) return texts;
  if (!list->is_array()) return malformed_response();
  for (const json::value& text : list->get_array()) {
    if (!text.is_string()) return malformed_response();
    texts.emplace_back(text.get_string());
  }
  return texts;
}

class XmlDocument {
 public:
  explicit XmlDocument(std::string_view text) {
    if (!document_.load_buffer(text.data(), text.size(), pugi::parse_default, pugi::encoding_utf8)) document_.reset();
  }
  pugi::xml_node root() const { return document_.document_element(); }

 private:
  pugi::xml_document document_;
};

// A failure that follows the status 200 has no status of its own.
int status_of_refusal(int status, std::string_view code) {
  if (status / 100 != 2) return status;
  if (code == "InternalError" || code == "ServiceUnavailable" || code == "SlowDown") return 503;
  return code == "AccessDenied" ? 403 : 400;
}

}  // namespace

std::string id_text(std::string_view id) { return id == kRootId ? std::string(id) : hex_encode(as_bytes(id)); }

std::optional<json::object> parse_object(std::string_view text) {
  boost::system::error_code error;
  json::value value = json::parse(text, error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

std::optional<Refusal> refusal_in(const json::object& document, int status) {
  const json::value* const error = document.if_contains("error");
  if (!error) return std::nullopt;
  if (!error->is_object()) return Refusal{status_of_refusal(status, {}), {}, "no reason was given"};
  const json::object& fields = error->get_object();
  Refusal refusal{0, printable(text_in(fields, "code")), printable(text_in(fields, "message"))};
  const std::int64_t own = integer_in(fields, "status").value_or(0);
  refusal.status = own >= 400 && own < 600 ? static_cast<int>(own) : status_of_refusal(status, refusal.code);
  return refusal;
}

std::optional<Refusal> parse_refusal(int status, std::string_view body) {
  if (const auto document = parse_object(body)) {
    auto refusal = refusal_in(*document, status);
    return refusal && !refusal->code.empty() ? refusal : std::nullopt;
  }
  const XmlDocument document(body);
  const pugi::xml_node root = document.root();
  const std::string code = printable(root.child_value("Code"));
  if (std::string_view(root.name()) != "Error" || code.empty()) return std::nullopt;
  return Refusal{status_of_refusal(status, code), code, printable(root.child_value("Message"))};
}

Outcome<ListingPage> read_listing(const json::object& document) {
  ListingPage page;
  TRY(page.nodes, read_nodes(document, "nodes"));
  TRY(page.cursor, position_in(document, "cursor", true));
  TRY(page.next, position_in(document, "next", false));
  TRY(page.restores, texts_in(document, "restores"));
  return page;
}

std::optional<FeedPage> refused_page(const Failure& failure) {
  FeedPage refused;
  if (failure.reason == "CursorExpired") refused.refusal = FeedPage::Refusal::expired;
  if (failure.reason == "ForeignCursor" || failure.reason == "ChangesLeftOut") refused.refusal = FeedPage::Refusal::foreign;
  if (failure.reason == "ListAgain") refused.refusal = FeedPage::Refusal::list_again;
  if (refused.refusal == FeedPage::Refusal::none) return std::nullopt;
  return refused;
}

Outcome<RestorePoint> read_restore_point(const json::object& document) {
  using enum RestorePoint::Later;
  const std::string_view later = text_in(document, "later_changes");
  if (later != "none" && later != "lost" && later != "left_out") return malformed_response();
  TRY(std::string cursor, position_in(document, "cursor", false));
  TRY(auto prefixes, texts_in(document, "prefixes"));
  return RestorePoint{later == "none"   ? none
                      : later == "lost" ? lost
                                        : left_out,
                      flag_in(document, "complete"), std::move(cursor), std::move(prefixes)};
}

Outcome<FeedPage> read_changes(const json::object& document) {
  FeedPage page;
  TRY(page.changes, read_nodes(document, "changes"));
  TRY(page.cursor, position_in(document, "cursor", true));
  page.more = flag_in(document, "more");
  TRY(page.changed_by_restore, texts_in(document, "changed_by_restore"));
  for (std::string& id : page.changed_by_restore) {
    TRY(id, checked_id(id));
  }
  return page;
}

Outcome<std::vector<Outcome<>>> read_results(const json::object& document, std::size_t count) {
  const json::value* const list = document.if_contains("results");
  if (!list || !list->is_array() || list->get_array().size() != count) return malformed_response();
  std::vector<Outcome<>> results;
  results.reserve(count);
  for (const json::value& element : list->get_array()) {
    if (!element.is_object()) return malformed_response();
    const auto refusal = refusal_in(element.get_object(), 200);
    results.push_back(refusal ? Outcome<>(explain(*refusal, Access::write)) : Outcome<>());
  }
  return results;
}

std::vector<std::optional<std::string>> read_contents(const json::object& document) {
  std::vector<std::optional<std::string>> contents;
  const json::value* const list = document.if_contains("results");
  if (!list || !list->is_array()) return contents;
  for (const json::value& element : list->get_array()) {
    const json::value* const data = element.is_object() ? element.get_object().if_contains("data") : nullptr;
    contents.push_back(data && data->is_string() ? base64_decode(data->get_string()) : std::nullopt);
  }
  return contents;
}

std::vector<std::string> read_approvals(const json::object& document) {
  std::vector<std::string> approvals;
  const json::value* const list = document.if_contains("approvals");
  if (!list || !list->is_array()) return approvals;
  for (const json::value& element : list->get_array()) {
    auto approval = element.is_string() ? base64_decode(element.get_string()) : std::nullopt;
    if (approval) approvals.push_back(*std::move(approval));
  }
  return approvals;
}

Outcome<std::vector<Outline::Piece>> read_pieces(const json::object& document) {
  return read_array<Outline::Piece>(document, "pieces", [](const json::object& object) -> Outcome<Outline::Piece> {
    Outline::Piece piece;
    const std::string fingerprint = hex_decode(text_in(object, "fingerprint")).value_or("");
    const std::int64_t length = integer_in(object, "length").value_or(0);
    const bool is_possible = length > 0 && static_cast<std::uint64_t>(length) <= ContentCutter::kMost;
    if (fingerprint.size() != piece.fingerprint.size() || !is_possible) return malformed_response();
    std::ranges::copy(fingerprint, piece.fingerprint.begin());
    piece.length = static_cast<std::uint32_t>(length);
    return piece;
  });
}

Outcome<DeviceKey> read_device_key(const json::object& document) {
  DeviceKey key;
  key.tenant = printable(text_in(document, "tenant"));
  key.user = printable(text_in(document, "user"));
  TRY(key.access_key, checked_token(text_in(document, "access_key")));
  TRY(key.secret_key, checked_token(text_in(document, "secret_key")));
  return key;
}

Outcome<std::vector<OpenFile>> read_open_files(const json::object& document) {
  return read_array<OpenFile>(document, "locks", [](const json::object& object) -> Outcome<OpenFile> {
    const std::string_view holder = text_in(object, "holder");
    return OpenFile{std::string(text_in(object, "path")), holder.empty() ? "Somebody" : printable(holder)};
  });
}

Outcome<std::vector<DiskInfo>> read_disks(const json::object& document) {
  return read_array<DiskInfo>(document, "disks", [](const json::object& object) -> Outcome<DiskInfo> {
    const std::string_view name = text_in(object, "name");
    if (!is_disk_name(name)) return malformed_response();
    const auto first_of = [&](std::initializer_list<std::string_view> members) {
      const auto* const found = std::ranges::find_if(members, [&](auto member) { return !text_in(object, member).empty(); });
      return found == members.end() ? std::string() : printable(text_in(object, *found));
    };
    DiskInfo disk{std::string(name), printable(text_in(object, "role")), flag_in(object, "home"), first_of({"title", "name"})};
    disk.is_shared = flag_in(object, "shared");
    disk.is_file = text_in(object, "kind") == "file";
    if (disk.is_shared || !disk.is_home) disk.owner = first_of({"owner_display_name", "owner", "from_title", "from"});
    return disk;
  });
}

Outcome<std::uint64_t> read_size_of_files(const json::object& document) {
  const json::value* const files = document.if_contains("files");
  const auto bytes = files && files->is_object() ? integer_in(files->get_object(), "bytes") : std::nullopt;
  if (!bytes || *bytes < 0) return malformed_response();
  return static_cast<std::uint64_t>(*bytes);
}

Outcome<Link> read_link(const json::object& document) {
  const std::string_view url = text_in(document, "url");
  const bool is_plain = std::ranges::all_of(url, [](char c) { return c > ' ' && c <= '~'; });
  const bool is_web = url.starts_with("https://") || url.starts_with("http://");
  if (!is_plain || !is_web || url.size() > kPositionBytesMax) return malformed_response();
  return Link{std::string(url), parse_iso_date(text_in(document, "expires"))};
}

Outcome<Approval> read_approval(const json::object& document) {
  TRY(Link page, read_link(document));
  return Approval{std::move(page.url), printable(text_in(document, "code"))};
}

Outcome<DiskEntry> read_entry(const json::object& document) {
  DiskEntry entry;
  TRY(entry.node, read_node(document));
  const std::string_view path = text_in(document, "path");
  if (path.size() > kPathBytesMax + 1) return malformed_response();
  entry.path = path.substr(0, path.size() - (path.ends_with('/') ? 1 : 0));
  entry.time = parse_iso_date(text_in(document, document.contains("deleted_at") ? "deleted_at" : "modified")).value_or(0);
  entry.is_current = flag_in(document, "current");
  entry.deletion = printable(text_in(document, "deletion"));
  entry.is_name_reused = flag_in(document, "name_reused");
  return entry;
}

Outcome<EntryPage> read_entries(const json::object& document, std::string_view member) {
  EntryPage page;
  TRY(page.entries, read_array<DiskEntry>(document, member, read_entry));
  TRY(page.next, position_in(document, "next", false));
  return page;
}

bool has_xml_root(std::string_view text, std::string_view root) { return XmlDocument(text).root().name() == root; }

Outcome<std::string> parse_upload_id(std::string_view text) {
  return checked_token(XmlDocument(text).root().child_value("UploadId"));
}

Outcome<PartPage> parse_parts(std::string_view text) {
  const XmlDocument document(text);
  PartPage page;
  page.is_truncated = std::string_view(document.root().child_value("IsTruncated")) == "true";
  for (const pugi::xml_node element : document.root().children("Part")) {
    StoredPart part;
    part.number = parse_u64(element.child_value("PartNumber")).value_or(0);
    if (part.number == 0 || part.number > kDigestPartsMax) return malformed_response();
    TRY(part.etag, parse_etag(element.child_value("ETag")));
    part.digest = base64_decode(element.child_value("ChecksumSHA256")).value_or("");
    part.size = parse_u64(element.child_value("Size")).value_or(0);
    page.parts.push_back(std::move(part));
  }
  return page;
}

Outcome<std::string> parse_etag(std::string_view text) {
  const bool is_quoted = text.size() >= 2 && text.front() == '"' && text.back() == '"';
  return checked_token(is_quoted ? text.substr(1, text.size() - 2) : text);
}

Outcome<std::string> read_etag(const json::object& document) { return parse_etag(text_in(document, "etag")); }

}  // namespace gabion::sync::remote
