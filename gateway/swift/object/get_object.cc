// GET and HEAD of an object.
#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/http/response_memory.h"
#include "gateway/objects/versions.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/object/large_objects.h"
#include "gateway/swift/object/object_headers.h"
#include "gateway/swift/object/selection.h"
#include "gateway/swift/ownership.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

// A body up to this size is read before the head is sent, so that it takes one write.
constexpr std::uint64_t kBufferedBytesMax = http::kUncountedResponseBytes;
constexpr int kReadAttempts = 4;  // while other clients replace the object

// One response. Its headers are set only when the first bytes have been read, so that an earlier failure is a clean error.
class ObjectResponse {
 public:
  ObjectResponse(const Service& service, Request& request, objects::OpenObject object)
      : service_(service),
        request_(request),
        object_(std::move(object)),
        version_(object_.version()),
        etag_(objects::content_etag(object_)),
        type_(shown_content_type(version_.content_type())) {}

  task<Outcome<>> send() {
    CO_CHECK(co_await render_manifest());
    const Condition condition = check_conditions(request_.head, etag_, object_modified(version_));
    if (condition == Condition::failed) co_return reject(Failure(kUnmet));
    if (condition == Condition::not_modified) co_return co_await respond(304, {});
    if (manifest_) co_return co_await respond(200, *manifest_);
    CO_TRY(selection_, select_bytes(request_, object_, etag_));
    const bool is_head = request_.head.method == "HEAD";
    // As in Swift, HEAD ignores the Range header.
    if (is_head && selection_.parts == 0) selection_ = Selection();
    if (selection_.unsatisfiable) {
      request_.set_header("Content-Range", fmt::format("bytes */{}", version_.size()));
      co_return reject(*selection_.unsatisfiable);
    }
    if (selection_.ranges.size() > 1) co_return co_await send_ranges();
    const int status = selection_.ranges.empty() ? 200 : 206;
    const ByteRange range = status == 200 ? ByteRange(0, version_.size()) : selection_.ranges.front();
    if (is_head || range.length == 0) {
      co_await begin(status, range.length);
      co_return Outcome<>();
    }
    CO_TRY(const auto reader, co_await service_.layer.objects.read_once(request_, object_, range));
    if (range.length <= kBufferedBytesMax) {
      CO_TRY(std::string body, co_await read_to_end(*reader));
      co_return co_await respond(status, std::move(body));
    }
    CO_TRY(Bytes first, co_await reader->next());
    if (co_await begin(status, range.length)) CO_CHECK(co_await pump(*reader, std::move(first)));
    co_return Outcome<>();
  }

 private:
  // Handles `multipart-manifest=get`, where the body may be other than the stored bytes.
  task<Outcome<>> render_manifest() {
    if (request_.target.get("multipart-manifest") != "get") co_return Outcome<>();
    const bool is_static = is_link(version_, metadata::LINK_STATIC);
    const bool is_raw = request_.target.get("format") == "raw";
    if (!is_static && !is_multipart(version_)) co_return Outcome<>();
    if (!is_raw) type_ = "application/json; charset=utf-8";
    if (is_static && !is_raw) co_return Outcome<>();
    CO_TRY(const auto segments, co_await read_segments(service_, request_, object_));
    manifest_ = format_manifest(segments);
    etag_ = hex_encode(as_bytes(md5(as_bytes(*manifest_))));
    co_return Outcome<>();
  }

  void set_identity() {
    const bool is_md5 = manifest_ || (!object_.joined && version_.etag_parts() == 0);
    request_.exchange.set_header("ETag", is_md5 ? etag_ : quoted_etag(etag_));
    set_object_headers(request_, version_);
    if (object_.joined && is_link(version_, metadata::LINK_STATIC)) {
      request_.set_header("X-Manifest-Etag", hex_encode(as_bytes(object_.own_etag)));
    }
    if (selection_.parts > 0) request_.set_header("X-Parts-Count", std::to_string(selection_.parts));
    if (!object_.location.empty()) set_content_location(request_, object_.location);
    if (!objects::keeps_versions(request_.bucket.record)) return;
    const bool shows_link = object_.symlink && (!object_.versioned || request_.target.find("version-id"));
    const std::string& id = (shows_link ? *object_.symlink : version_).version_id();
    const std::string version = objects::version_text(request_.version_ids, id);
    request_.set_header("X-Object-Version-Id", version);
    if (id.empty() || object_.symlink) return;
    const Target& target = request_.target;
    const std::string path = quote(fmt::format("/v1/{}/{}/{}", target.account, target.container, target.object));
    request_.set_header("Content-Location", fmt::format("{}?version-id={}", path, version));
  }

  void set_head() {
    set_identity();
    request_.set_header("Content-Type", type_);
    if (selection_.ranges.size() != 1) return;
    request_.set_header("Content-Range", http::content_range(selection_.ranges.front(), version_.size()));
  }

  // The error's body is not in the object's encoding.
  Failure reject(Failure failure) {
    object_.stored.version.clear_headers();
    set_identity();
    return failure;
  }

  task<Outcome<>> respond(int status, std::string body) {
    set_head();
    co_await request_.exchange.respond(status, std::move(body));
    co_return Outcome<>();
  }

  task<Result<void>> begin(int status, std::uint64_t length) {
    set_head();
    return request_.exchange.begin(status, length);
  }

  // Returns false if the client is gone. After a failure the body stays short, which closes the connection.
  task<Outcome<bool>> pump(objects::Reader& reader, Bytes piece) {
    while (!piece.empty()) {
      if (!co_await request_.exchange.write(std::move(piece))) co_return false;
      CO_TRY(piece, co_await reader.next());
    }
    co_return true;
  }

  task<Outcome<>> send_ranges() {
    const std::string boundary = fmt::format("{:016x}{:016x}", service_.layer.rng().next(), service_.layer.rng().next());
    const std::string part_type = http::sanitize_header_value(std::exchange(type_, "multipart/byteranges;boundary=" + boundary));
    const std::string ending = fmt::format("\r\n--{}--", boundary);
    std::vector<std::string> part_heads;
    std::uint64_t length = ending.size();
    for (const ByteRange& range : selection_.ranges) {
      part_heads.push_back(fmt::format("{}--{}\r\nContent-Type: {}\r\nContent-Range: {}\r\n\r\n",
                                       part_heads.empty() ? "" : "\r\n", boundary, part_type,
                                       http::content_range(range, version_.size())));
      length += part_heads.back().size() + range.length;
    }
    for (std::size_t i = 0; i < part_heads.size(); ++i) {
      CO_TRY(const auto reader, co_await service_.layer.objects.read(request_, object_, selection_.ranges[i]));
      CO_TRY(Bytes first, co_await reader->next());
      if (i == 0 && !co_await begin(206, length)) co_return Outcome<>();
      if (!co_await request_.exchange.write(Bytes::copy_of(std::string_view(part_heads[i])))) co_return Outcome<>();
      CO_TRY(const bool is_connected, co_await pump(*reader, std::move(first)));
      if (!is_connected) co_return Outcome<>();
    }
    co_await request_.exchange.write(Bytes::copy_of(std::string_view(ending)));
    co_return Outcome<>();
  }

  const Service& service_;
  Request& request_;
  objects::OpenObject object_;
  const metadata::Version& version_;
  std::string etag_;
  std::string type_;
  std::optional<std::string> manifest_;
  Selection selection_;
};

task<Outcome<>> answer_lookup_failure(Request& request, Failure failure, const std::optional<metadata::Version>& marker) {
  for (const auto& [name, value] : failure.details) {
    if (name == "Location") set_content_location(request, value);
  }
  if (marker && request.target.find("version-id")) {
    request.set_header("X-Object-Version-Id", objects::version_text(request.version_ids, marker->version_id()));
    request.set_header("Content-Type", kDeleteMarkerType);
    co_await request.exchange.respond(404, {});
    co_return Failure(s3::kNoSuchVersion);
  }
  if (failure.code == &s3::kNoSuchKey && request.head.get("if-match") == "*") co_return Failure(kUnmet);
  co_return failure;
}

}  // namespace

task<Outcome<>> get_object(const Service& service, Request& request) {
  CO_TRY(const objects::ObjectRef object, named_object(request));
  const objects::BucketRef container = request.container();
  objects::Intent intent("s3:GetObject", object.key);
  if (object.version) intent.version = *object.version;
  CO_CHECK(co_await service.layer.buckets.open(request, container, intent));
  std::optional<metadata::Version> marker;
  objects::ReadOptions options = read_options(request, object);
  options.with_content = request.head.method == "GET" || request.target.find("part-number") || !options.join_segments;
  if (opens_expired(service, request)) options.hide_expired = false;
  if (object.version) options.marker = &marker;
  for (int attempt = 1;; ++attempt) {
    auto opened = co_await service.layer.objects.open(request, object, options);
    if (!opened) co_return co_await answer_lookup_failure(request, std::move(opened).error(), marker);
    const bool is_static_large = opened->joined && is_link(opened->version(), metadata::LINK_STATIC);
    ObjectResponse response(service, request, *std::move(opened));
    auto sent = co_await response.send();
    if (is_static_large && !sent && sent.error().code == &s3::kAccessDenied) {
      co_return Failure(kConflict, "The caller may not read a segment of the large object");
    }
    const bool is_replaced = !sent && sent.error().code == &objects::kReplacedMeanwhile && !request.exchange.responded();
    if (!is_replaced || attempt == kReadAttempts) co_return sent;
  }
}

}  // namespace gabion::gateway::swift
