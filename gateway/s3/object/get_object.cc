// GetObject and HeadObject: https://docs.aws.amazon.com/AmazonS3/latest/API/API_GetObject.html
#include "common/text.h"
#include "gateway/edge/edge_exchange.h"
#include "gateway/s3/checksums.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/disk_headers.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/lifecycle_dates.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/numbers.h"
#include "gateway/s3/object/restore_object.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/range.h"
#include "gateway/s3/replication.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

// Bodies up to this size are read before the head is sent: one write to the client, and a failure is a clean error.
constexpr std::uint64_t kBufferedMax = 64 * KiB;
constexpr int kReadAttempts = 4;  // while others replace the object

// What to answer: which bytes, with which status, and the checksum of exactly these bytes where one is known.
struct Selection {
  Selection() = default;
  ByteRange range;
  int status = 200;
  std::uint32_t parts_count = 0;  // of a multipart object that was asked for by part number
  metadata::Checksum checksum;
  std::uint32_t checksum_parts = 0;
  const Encryption* encryption = nullptr;
};

S3Result<Selection> select_part(const Request& request, const metadata::Object& object) {
  TRY(const std::uint32_t number, parse_part_number(request.parameter("partNumber")));
  const auto& parts = object.manifest.parts();
  const bool multipart = object.version.etag_parts() > 0 && !parts.empty();
  const auto count = multipart ? static_cast<std::uint32_t>(parts.size()) : 1;
  if (number > count) {
    return S3Error(kInvalidPartNumber)
        .with("PartNumberRequested", std::to_string(number))
        .with("ActualPartCount", std::to_string(count));
  }
  Selection out;
  out.status = 206;
  out.range = ByteRange(0, object.version.size());
  out.checksum = object.version.checksum();
  if (!multipart) return out;
  // Parts count from 1 in order, whatever numbers they were uploaded under.
  for (std::uint32_t i = 0; i + 1 < number; ++i) out.range.offset += parts[static_cast<int>(i)].size();
  out.range.length = parts[static_cast<int>(number - 1)].size();
  out.checksum = parts[static_cast<int>(number - 1)].checksum();
  out.checksum.set_composite(object.version.checksum().composite());  // the type that is told is the object's
  out.parts_count = count;
  return out;
}

S3Result<Selection> select_bytes(const Request& request, const metadata::Object& object) {
  const std::string* range = request.find_header("range");
  if (request.has_parameter("partNumber")) {
    if (range) return S3Error(kInvalidRequest, "Cannot specify both Range header and partNumber query parameter");
    return select_part(request, object);
  }
  Selection out;
  if (range && range_applies(request, object.version)) {
    TRY(const auto asked, parse_range(*range, object.version.size()));
    if (asked) {
      out.range = *asked;
      out.status = 206;
      if (asked->length < object.version.size()) return out;
    }
  }
  out.range = ByteRange(0, object.version.size());
  out.checksum = object.version.checksum();
  out.checksum_parts = object.version.etag_parts();
  return out;
}

void set_head(Request& request, const metadata::Version& version, const Selection& selection) {
  set_object_headers(request, version);
  set_file_headers(request, version);
  set_encryption_headers(request, *selection.encryption);
  if (equals_ignoring_case(request.header("x-amz-checksum-mode"), "ENABLED")) {
    set_checksum_headers(request, selection.checksum, selection.checksum_parts);
  }
  if (selection.status == 206 && selection.range.length > 0) {
    request.exchange.set_header("Content-Range", content_range(selection.range, version.size()));
  }
  if (selection.parts_count > 0) {
    request.exchange.set_header("x-amz-mp-parts-count", std::to_string(selection.parts_count));
  }
}

task<S3Result<Bytes>> read_rest(objects::Reader& reader, Bytes first) {
  std::string all(first.text());
  first = Bytes();  // the reader may need its memory
  while (true) {
    CO_TRY(const Bytes piece, co_await reader.next());
    if (piece.empty()) co_return Bytes::copy_of(all);
    all.append(piece.text());
  }
}

// Sends the bytes as they come. The first piece is read before the head is sent, so that an object that cannot be read is
// an error and not a broken body; a failure after that can only end the connection.
task<S3Result<>> send_body(Request& request, objects::Reader& reader, const metadata::Version& version,
                           const Selection& selection) {
  std::uint64_t left = selection.range.length;
  CO_TRY(Bytes piece, co_await reader.next());
  if (piece.size() < left && left <= kBufferedMax) {
    CO_TRY(piece, co_await read_rest(reader, std::move(piece)));
  }
  set_head(request, version, selection);
  auto sent = co_await request.exchange.begin(selection.status, left);
  while (sent && !piece.empty()) {
    left -= piece.size();
    sent = co_await request.exchange.write(std::exchange(piece, Bytes()));
    if (!sent || left == 0) break;
    if (auto next = co_await reader.next()) piece = *std::move(next);
  }
  co_return S3Result<>();
}

void set_tagging_count(const Service& service, Request& request, const metadata::Version& version) {
  if (version.tags().empty() || !service.objects.allows(request, "s3:GetObjectTagging", request.target.key, &version)) return;
  request.exchange.set_header("x-amz-tagging-count", std::to_string(version.tags_size()));
}

task<S3Result<>> answer(const Service& service, Request& request, bool with_body) {
  const bool needs_manifest = with_body || request.has_parameter("partNumber");
  objects::OpenObject opened;
  CO_CHECK(co_await open_requested(service, request, needs_manifest, opened));
  const metadata::Object& object = opened.stored;
  CO_TRY(const ReadOutcome outcome, check_read_conditions(request, object.version, service.clock.wall()));
  if (outcome == ReadOutcome::not_modified) co_return co_await respond_not_modified(request, object.version);
  CO_TRY(Selection selection, select_bytes(request, object));
  selection.encryption = &opened.encryption;
  std::unique_ptr<objects::Reader> reader;
  if (const ByteRange& range = selection.range; with_body && range.length > 0) {
    CO_TRY(reader, co_await edge::read_or_refer(service.objects, request, opened, range));
  }
  // The lock and the tags are those of the key that was asked for.
  const metadata::Version& named = opened.symlink ? *opened.symlink : object.version;
  set_lock_headers(service, request, named);
  set_tagging_count(service, request, named);
  if (object.version.restored_until_us() != 0) CO_CHECK(co_await tell_restore(service, request, object));
  if (has_lifecycle(request)) co_await tell_expiration(service, request, named);
  if (concerns_replication(request, named)) co_await tell_replication(service, request, named);
  if (reader) co_return co_await send_body(request, *reader, object.version, selection);
  set_head(request, object.version, selection);
  co_await request.exchange.begin(selection.status, with_body ? 0 : selection.range.length);
  co_return S3Result<>();
}

}  // namespace

task<S3Result<>> get_object(const Service& service, Request& request) {
  for (int attempt = 1;; ++attempt) {
    auto answered = co_await answer(service, request, true);
    if (answered || answered.error().code != &objects::kReplacedMeanwhile || attempt == kReadAttempts) co_return answered;
    // The answer names the version already. It takes a deletion for good or a transition there, and the client asks again.
    if (keeps_versions(request.bucket.record) || request.has_parameter("versionId")) co_return answered;
  }
}

task<S3Result<>> head_object(const Service& service, Request& request) {
  co_return co_await answer(service, request, false);
}

}  // namespace gabion::gateway::s3
