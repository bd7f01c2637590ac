#include "client/s3/answers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <pugixml.hpp>

#include "common/encoding.h"
#include "common/storage_classes.h"
#include "common/text.h"

namespace gabion::s3client {
namespace {

constexpr std::size_t kCodeBytesMax = 64;
constexpr std::size_t kQuotedBytesMax = 300;

struct KnownCode {
  std::string_view code;
  Errc kind;
};
// Where the status misleads.
constexpr KnownCode kKnownCodes[] = {
    {"AuthorizationHeaderMalformed", Errc::denied},
    {"ExpiredToken", Errc::denied},
    {"InvalidToken", Errc::denied},
    {"InvalidTokenId", Errc::denied},
    {"InvalidRegion", Errc::denied},
    {"TokenRefreshRequired", Errc::denied},
    {"SlowDown", Errc::exhausted},
    {"RequestRateLimitExceeded", Errc::exhausted},
    {"RequestLimitExceeded", Errc::exhausted},
    {"Throttling", Errc::exhausted},
    {"QuotaExceeded", Errc::exhausted},
    {"XMinioAdminBucketQuotaExceeded", Errc::exhausted},
    {"RequestTimeout", Errc::deadline},
    {"BadDigest", Errc::unavailable},
    {"IncompleteBody", Errc::unavailable},
    {"OperationAborted", Errc::unavailable},
    {"ConditionalRequestConflict", Errc::unavailable},
    {"EntityTooLarge", Errc::too_large},
    {"NoSuchUpload", Errc::not_found},
    {"PreconditionFailed", Errc::conflict},
};

Errc kind_of_refusal(unsigned status, std::string_view code) {
  const auto* const known = std::ranges::find(kKnownCodes, code, &KnownCode::code);
  if (known != std::end(kKnownCodes)) return known->kind;
  if (status == 401 || status == 403) return Errc::denied;
  if (status == 404) return Errc::not_found;
  if (status == 408) return Errc::deadline;
  if (status == 409 || status == 412) return Errc::conflict;
  if (status == 413) return Errc::too_large;
  if (status == 429 || status == 507) return Errc::exhausted;
  if (status == 501 || (status >= 300 && status < 500)) return Errc::invalid;
  return Errc::unavailable;
}

// The server's text goes into logs and onto terminals.
std::string shortened(std::string_view text) {
  std::string out(text.substr(0, kQuotedBytesMax));
  const bool is_text = is_valid_utf8(out);
  for (char& c : out) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < ' ' || byte == 0x7f || (byte > 0x7f && !is_text)) c = ' ';
  }
  return out;
}

Error senseless(std::string_view why) { return {Errc::unavailable, fmt::format("the server's answer is not S3's: {}", why)}; }

// A key may consist of white space.
pugi::xml_node load_root(pugi::xml_document& document, std::string_view body, const char* root) {
  constexpr unsigned kOptions = (pugi::parse_default | pugi::parse_ws_pcdata_single) & ~pugi::parse_eol;
  if (!document.load_buffer(body.data(), body.size(), kOptions, pugi::encoding_utf8)) return {};
  return document.child(root);
}

Error no_document(const char* root) { return senseless(fmt::format("it is no {} document", root)); }

bool is_true(pugi::xml_node parent, const char* name) { return equals_ignoring_case(trim(parent.child_value(name)), "true"); }

// With the fraction of the second, which parse_iso_date() leaves out.
std::optional<WallMicros> parse_time(std::string_view text) {
  constexpr WallMicros kSecond = 1'000'000;
  const auto whole = parse_iso_date(text);
  const std::size_t dot = text.find('.');
  if (!whole || dot == std::string_view::npos) return whole;
  WallMicros out = *whole / kSecond * kSecond, unit = kSecond;
  for (const char c : text.substr(dot + 1)) {
    if (c < '0' || c > '9') break;
    unit /= 10;
    out += unit * static_cast<unsigned>(c - '0');
  }
  return out;
}

// Keys are encoded only if the server says so: not all of them know encoding-type.
Result<std::string> read_key(pugi::xml_node root, pugi::xml_node parent, const char* name) {
  const std::string_view text = parent.child_value(name);
  if (std::string_view(root.child_value("EncodingType")) != "url") return std::string(text);
  auto decoded = percent_decode(text, Plus::space);
  if (!decoded) return senseless(fmt::format("a {} is not URL-encoded", name));
  return *std::move(decoded);
}

Result<Listed> read_entry(pugi::xml_node root, pugi::xml_node node) {
  Listed out;
  TRY(out.key, read_key(root, node, "Key"));
  out.delete_marker = std::string_view(node.name()) == "DeleteMarker";
  const auto size = out.delete_marker ? 0 : parse_u64(trim(node.child_value("Size")));
  const auto modified = parse_time(trim(node.child_value("LastModified")));
  if (out.key.empty() || !size || !modified) return senseless("a listed object lacks its key, size or time");
  out.size = *size;
  out.modified = *modified;
  out.etag = unquoted(node.child_value("ETag"));
  out.storage_class = node.child_value("StorageClass");
  out.version = node.child_value("VersionId");
  out.latest = is_true(node, "IsLatest");
  return out;
}

Result<Listing> read_listing(pugi::xml_node root) {
  Listing out;
  for (const pugi::xml_node node : root.children()) {
    const std::string_view name = node.name();
    if (name == "Contents" || name == "Version" || name == "DeleteMarker") {
      TRY(out.entries.emplace_back(), read_entry(root, node));
    } else if (name == "CommonPrefixes") {
      TRY(out.prefixes.emplace_back(), read_key(root, node, "Prefix"));
    }
  }
  out.truncated = is_true(root, "IsTruncated");
  return out;
}

std::string code_without_document(const Answer& answer) {
  if (answer.header("x-amz-delete-marker") == "true") return "DeleteMarker";
  return std::string(answer.header("x-minio-error-code"));
}

bool is_name(std::string_view text) {
  const auto is_plain = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.'; };
  return !text.empty() && text.size() <= kCodeBytesMax && std::ranges::all_of(text, is_plain);
}

std::string_view meaning_of(unsigned status) {
  if (status == 401 || status == 403) return "the server refuses the credentials, or they lack the right";
  if (status == 404) return "it does not exist";
  if (status >= 300 && status < 400) return "the server redirects to another address";
  return status >= 500 ? "the server has failed" : "the server refuses the request";
}

}  // namespace

bool is_region(std::string_view text) { return is_name(text); }

bool retry_helps(const Error& error) {
  return error.code == Errc::unavailable || error.code == Errc::deadline || error.code == Errc::exhausted;
}

bool is_refusal(const Error& error) { return error.cause().status != 0; }

std::string_view error_code(const Error& error) {
  const std::string_view code = error.cause().reason;
  return !code.empty() && code[0] >= 'A' && code[0] <= 'Z' ? code : std::string_view();
}

std::string unquoted(std::string_view etag) {
  etag = trim(etag);
  if (etag.starts_with("W/")) etag.remove_prefix(2);
  if (etag.size() >= 2 && etag.front() == '"' && etag.back() == '"') etag = etag.substr(1, etag.size() - 2);
  return std::string(etag);
}

bool is_error_document(std::string_view body) {
  if (body.find("<Error") == std::string_view::npos) return false;
  pugi::xml_document document;
  return !load_root(document, body, "Error").empty();
}

Refusal parse_refusal(const Answer& answer, std::string_view what) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, answer.body, "Error");
  std::string code = root ? std::string(trim(root.child_value("Code"))) : code_without_document(answer);
  if (!is_name(code)) code.clear();
  std::string text = shortened(root.child_value("Message"));
  if (text.empty()) text = meaning_of(answer.status);
  if (root.child("Endpoint")) text += fmt::format(" The bucket's endpoint is {}.", shortened(root.child_value("Endpoint")));

  Refusal out;
  text = fmt::format("{}{}{} (status {} for {})", code, code.empty() ? "" : ": ", text, answer.status, what);
  // Reasons in lower case are ours, and no other server may claim one.
  const bool is_foreign = !code.empty() && code[0] >= 'A' && code[0] <= 'Z';
  out.error = Error(kind_of_refusal(answer.status, code), text, {.status = answer.status, .reason = is_foreign ? code : ""});
  std::string_view region = trim(root.child_value("Region"));
  if (region.empty()) region = answer.header("x-amz-bucket-region");
  if (is_region(region)) out.region = region;
  return out;
}

Result<Listing> parse_objects(std::string_view body) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, body, "ListBucketResult");
  if (!root) return no_document("ListBucketResult");
  TRY(Listing out, read_listing(root));
  out.next = root.child_value("NextContinuationToken");
  if (out.truncated && out.next.empty()) return senseless("a truncated listing has no continuation token");
  return out;
}

Result<Listing> parse_versions(std::string_view body) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, body, "ListVersionsResult");
  // Google Cloud Storage has generations in place of versions, and servers without either ignore the parameter.
  if (!root && document.child("ListBucketResult")) {
    return Error(Errc::invalid, "NotImplemented: the server does not list versions as S3 does", {.reason = "NotImplemented"});
  }
  if (!root) return no_document("ListVersionsResult");
  TRY(Listing out, read_listing(root));
  TRY(out.next, read_key(root, root, "NextKeyMarker"));
  out.next_version = root.child_value("NextVersionIdMarker");
  if (out.truncated && out.next.empty()) return senseless("a truncated listing has no next key marker");
  for (Listed& entry : out.entries) {
    if (entry.version.empty()) entry.version = "null";
  }
  return out;
}

Result<std::string> parse_buckets(std::string_view body, std::vector<ListedBucket>& out) {
  pugi::xml_document document;
  const pugi::xml_node root = load_root(document, body, "ListAllMyBucketsResult");
  if (!root) return no_document("ListAllMyBucketsResult");
  for (const pugi::xml_node node : root.child("Buckets").children("Bucket")) {
    out.push_back({node.child_value("Name"), parse_time(trim(node.child_value("CreationDate"))).value_or(0)});
    if (out.back().name.empty()) return senseless("a listed bucket has no name");
  }
  return std::string(root.child_value("ContinuationToken"));
}

Result<std::string> parse_field(std::string_view body, const char* root, const char* name) {
  pugi::xml_document document;
  const std::string_view text = trim(load_root(document, body, root).child_value(name));
  if (text.empty()) return senseless(fmt::format("it is no {} document with its {}", root, name));
  return std::string(text);
}

bool expires_or_archives(std::string_view lifecycle, std::string_view prefix) {
  pugi::xml_document document;
  document.load_buffer(lifecycle.data(), lifecycle.size());
  for (const pugi::xml_node rule : document.document_element().children("Rule")) {
    pugi::xml_node filter = rule;
    for (const char* const inner : {"Filter", "And"}) {
      if (!filter.child(inner).empty()) filter = filter.child(inner);
    }
    const std::string_view below = filter.child_value("Prefix");
    if (std::string_view(rule.child_value("Status")) != "Enabled" || !filter.child("Tag").empty()) continue;
    if (!prefix.starts_with(below) && !below.starts_with(prefix)) continue;
    if (!rule.child("Expiration").child("Days").empty() || !rule.child("Expiration").child("Date").empty()) return true;
    for (const pugi::xml_node transition : rule.children("Transition")) {
      const std::string_view name = transition.child_value("StorageClass");
      if (is_archive_class(name) || to_lower(name).find("archive") != std::string::npos) return true;
    }
  }
  return false;
}

}  // namespace gabion::s3client
