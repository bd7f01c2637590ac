// GET and HEAD.
#include <fmt/format.h>

#include <utility>

#include "common/text.h"
#include "gateway/http/ranges.h"
#include "gateway/objects/versions.h"
#include "gateway/webdav/conditions.h"
#include "gateway/webdav/properties.h"

namespace gabion::gateway::webdav {
namespace {

constexpr int kOpenAttempts = 4;  // while other clients replace the file

task<Outcome<>> get_folder(const Service& service, Request& request) {
  if (!request.location.disk.empty()) {
    CO_TRY(const Resource folder, co_await look_up(service, request, request.location));
    if (!folder.is_folder()) co_return Failure(kNotFound);
    CO_CHECK(co_await check_conditions(service, request, folder));
  }
  request.exchange.set_header("Content-Type", kTextType);
  co_await request.exchange.respond(200, "This is a folder. Open it with a WebDAV client.\n");
  co_return Outcome<>();
}

// Absent: the whole file, which is also the answer to several ranges.
Outcome<std::optional<objects::ByteRange>> wanted_range(Request& request, const Resource& file, std::uint64_t size) {
  std::optional<objects::ByteRange> range;
  const std::string_view header = request.head.get("range");
  if (request.head.method != "GET" || header.find(',') != std::string_view::npos || !range_applies(request, file)) return range;
  const auto ranges = http::select_ranges(header, size);
  if (ranges && ranges->empty()) {
    request.exchange.set_header("Content-Range", fmt::format("bytes */{}", size));
    return Failure(s3::kInvalidRange);
  }
  if (ranges) range = ranges->front();
  return range;
}

void set_validators(Request& request, const metadata::Version& version) {
  request.exchange.set_header("ETag", fmt::format("\"{}\"", objects::etag_text(version)));
  request.exchange.set_header("Last-Modified", http_date(modification_time(version)));
}

}  // namespace

task<Outcome<>> send_file(const Service& service, Request& request, objects::OpenObject& object) {
  Resource file(request, request.location);
  const metadata::Version& version = *file.entry.emplace().mutable_version() = object.version();
  if (!request.if_lists.empty()) {
    CO_TRY(file.locks, co_await service.locks.read(request));
  }
  CO_CHECK(co_await check_conditions(service, request, file));
  if (is_unmodified(request, file)) {
    set_validators(request, version);
    co_return co_await request.respond_empty(304);
  }
  CO_TRY(const auto part, wanted_range(request, file, version.size()));
  const objects::ByteRange range = part.value_or(objects::ByteRange(0, version.size()));
  // The first bytes are read before the head is sent, so that a failure to read them is a clean error.
  std::unique_ptr<objects::Reader> reader;
  Bytes piece;
  if (request.head.method == "GET" && range.length != 0) {
    CO_TRY(reader, co_await service.layer.objects.read_once(request, object, range));
    CO_TRY(piece, co_await reader->next());
  }
  http::Exchange& exchange = request.exchange;
  set_validators(request, version);
  request.announce(version);
  exchange.set_header("Content-Type", http::sanitize_header_value(content_type_of(version)));
  exchange.set_header("Accept-Ranges", "bytes");
  if (part) exchange.set_header("Content-Range", http::content_range(range, version.size()));
  if (!co_await exchange.begin(part ? 206 : 200, range.length)) co_return Outcome<>();
  while (!piece.empty()) {
    if (!co_await exchange.write(std::move(piece))) break;
    CO_TRY(piece, co_await reader->next());
  }
  co_return Outcome<>();
}

task<Outcome<>> get(const Service& service, Request& request) {
  if (request.location.path.empty()) co_return co_await get_folder(service, request);
  const objects::ObjectRef ref(request.location.path);
  objects::ReadOptions reading;
  reading.with_content = request.head.method == "GET";
  for (int attempt = 1;; ++attempt) {
    auto opened = co_await service.layer.objects.open(request, ref, reading);
    if (!opened && opened.error().code == &s3::kNoSuchKey) co_return co_await get_folder(service, request);
    if (!opened) co_return opened.error();
    auto sent = co_await send_file(service, request, *opened);
    const bool is_replaced = !sent && sent.error().code == &objects::kReplacedMeanwhile && !request.exchange.responded();
    if (!is_replaced || attempt == kOpenAttempts) co_return sent;
  }
}

}  // namespace gabion::gateway::webdav
