#include "gateway/edge/edge_exchange.h"

#include <utility>

#include "common/crypto/digest.h"
#include "common/digest_parts.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::edge {
namespace {

constexpr int kReferral = 305;
// A smaller body travels with its headers in TCP's first flight, so caching it would only add a round trip to each miss.
constexpr std::uint64_t kCachedMin = 8 * KiB;
// A video player asks for the whole rest of a file at every seek, and nginx finishes a fill even if its client has left.
constexpr std::uint64_t kOpenRangeMax = 32 * MiB;

void append_field(std::string& out, std::string_view field) {
  append_be64(out, field.size());
  out.append(field);
}

std::string_view take_field(std::string_view& fields) {
  const std::string_view field = fields.substr(sizeof(std::uint64_t), load_be64(fields.data()));
  fields.remove_prefix(sizeof(std::uint64_t) + field.size());
  return field;
}

// The segments of a joined object are authorized only while they are read.
bool may_store(const Edge& edge, const objects::OpenObject& object) {
  return object.owner == edge.tenant && (edge.bucket == 0 || object.bucket == edge.bucket) && !object.joined &&
         !object.encryption.customer;
}

bool is_worth_storing(const Edge& edge, const http::RequestHead& head, objects::ByteRange range) {
  if (range.offset != 0 && range.length > kOpenRangeMax && head.get("range").ends_with('-')) return false;
  return range.length >= kCachedMin && range.length <= edge.cache_bytes / 2;
}

// nginx evaluates two conditions again, more strictly than S3. It cannot repeat a body, or an empty or repeated header.
bool is_repeatable(const http::RequestHead& head, const metadata::Version& version) {
  if (head.method != "GET" || head.chunked || head.content_length.value_or(0) != 0) return false;
  for (const http::Header& header : head.headers) {
    const std::string_view name = header.name;
    if (name != "range" && !name.starts_with("if-")) continue;
    if (header.value.empty() || name == "if-unmodified-since" || head.find(name) != &header.value) return false;
    if (name == "if-match" && header.value != '"' + objects::etag_text(version) + '"') return false;
  }
  return true;
}

// nginx does not verify its files, and the sync client would upload damaged bytes with the user's next edit.
bool is_unverifiable_sync(const http::RequestHead& head, const metadata::Version& version) {
  if (!head.get("user-agent").starts_with("gabion-sync")) return false;
  const std::uint64_t parts = digest_part_count(version.size());
  const std::uint64_t suffix = version.checksum().composite() ? version.etag_parts() : 0;
  return version.checksum().algorithm() != metadata::SHA256 || suffix != (parts == 1 ? 0 : parts);
}

// A cluster that was put back uses bucket ids and sequence numbers again, but not with the same microsecond and digest.
std::string content_identity(const objects::OpenObject& object, objects::ByteRange range) {
  const metadata::Version& version = object.version();
  std::string out;
  out.reserve(64);
  for (const std::uint64_t number : {object.bucket, version.sequence(), version.modified_us(), range.offset, range.length}) {
    append_be64(out, number);
  }
  append_field(out, version.etag());
  return out;
}

}  // namespace

task<ReaderOutcome> read_or_refer(const objects::Objects& store, const objects::HttpCall& call, objects::OpenObject& object,
                                  objects::ByteRange range, std::string ticket) {
  EdgeExchange* const through = call.exchange.edge_cache();
  return through ? through->open_body(store, call, object, range, std::move(ticket)) : store.read_once(call, object, range);
}

std::string fill_ticket(http::Exchange& exchange) {
  const EdgeExchange* const through = exchange.edge_cache();
  if (through == nullptr || through->fill() == nullptr) return {};
  const std::string_view fill = *through->fill();
  return hex_decode(fill.substr(fill.find(':') + 1)).value_or("");
}

EdgeExchange::EdgeExchange(http::Exchange& inner, const Edge& edge, OpenedContents& opened)
    : RelayedExchange(inner), edge_(edge), opened_(opened), fill_(inner.head().find("x-gabion-edge-fill")) {
  headers_.reserve(512);
  if (fill_ == nullptr) ++edge_.counts->requests;
}

task<ReaderOutcome> EdgeExchange::open_body(const objects::Objects& store, const objects::Call& call, objects::OpenObject& object,
                                            objects::ByteRange range, std::string ticket) {
  content_.clear();
  if (!may_store(edge_, object) || !is_worth_storing(edge_, head(), range) || !is_repeatable(head(), object.version()) ||
      is_unverifiable_sync(head(), object.version())) {
    co_return co_await store.read_once(call, object, range);
  }
  std::string content = content_identity(object, range);
  std::unique_ptr<objects::Reader> reader;
  // Only opening a reader notices that a key is disabled or destroyed.
  if (fill_ != nullptr || !opened_.contains(content)) {
    CO_TRY(reader, co_await store.read_once(call, object, range));
    opened_.add(content);
  }
  content_ = std::move(content);
  length_ = range.length;
  ticket_ = std::move(ticket);
  if (fill_ == nullptr) reader.reset();
  co_return reader;
}

// A cookie belongs to one client. It travels with the referral, and nginx stores no response that has one.
void EdgeExchange::set_header(std::string_view name, std::string_view value) {
  if (equals_ignoring_case(name, "set-cookie")) {
    inner_.set_header(name, value);
    return;
  }
  append_field(headers_, name);
  append_field(headers_, value);
}

void EdgeExchange::release_headers() {
  for (std::string_view rest = headers_; !rest.empty();) {
    const std::string_view name = take_field(rest);
    inner_.set_header(name, take_field(rest));
  }
}

std::string EdgeExchange::cache_key(int status) const {
  std::string response;
  response.reserve(sizeof(std::uint32_t) + content_.size() + headers_.size());
  append_be32(response, static_cast<std::uint32_t>(status));
  return hex_encode(as_bytes(hmac_sha256(edge_.secret, response.append(content_).append(headers_))));
}

task<Result<void>> EdgeExchange::respond(int status, std::string body) {
  release_headers();
  return inner_.respond(status, std::move(body));
}

task<Result<void>> EdgeExchange::begin_chunked(int status) {
  release_headers();
  return inner_.begin_chunked(status);
}

task<Result<void>> EdgeExchange::begin(int status, std::uint64_t content_length) {
  Counts& counts = *edge_.counts;
  const bool is_cacheable = !content_.empty() && (status == 200 || status == 206);
  if (is_cacheable && fill_ == nullptr) {
    ++counts.downloads;
    counts.download_bytes += length_;
    referred_status_ = status;
    inner_.set_header("Cache-Control", "no-store");
    inner_.set_header("x-gabion-edge-key", cache_key(status));
    if (!ticket_.empty()) inner_.set_header("x-gabion-edge-ticket", hex_encode(as_bytes(ticket_)));
    return inner_.begin(kReferral, 0);
  }
  if (fill_ != nullptr) {
    ++counts.fills;
    counts.fill_bytes += content_length;
    // If the object has changed since the referral, the client gets the new one, and the old key stays empty.
    if (is_cacheable && fill_->starts_with(cache_key(status) + ':')) inner_.set_header("x-gabion-edge-store", "yes");
  }
  release_headers();
  return inner_.begin(status, content_length);
}

}  // namespace gabion::gateway::edge
