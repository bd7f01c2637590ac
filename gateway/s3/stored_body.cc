#include "gateway/s3/stored_body.h"

#include "common/check.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/limits.h"
#include "gateway/s3/slow_exchange.h"

namespace gabion::gateway::s3 {
namespace {

S3Error too_large(std::uint64_t proposed) {
  return S3Error(kEntityTooLarge)
      .with("ProposedSize", std::to_string(proposed))
      .with("MaxSizeAllowed", std::to_string(kUploadBytesMax));
}

}  // namespace

S3Result<std::unique_ptr<Payload>> open_upload(const Service& service, Request& request,
                                               metadata::ChecksumAlgorithm default_checksum) {
  PayloadOptions options;
  options.default_checksum = default_checksum;
  options.compute_md5 = true;
  if (service.md5_lanes) options.lanes = service.md5_lanes();
  TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  if (payload->length().value_or(0) > kUploadBytesMax) return too_large(*payload->length());
  return payload;
}

task<S3Result<StoredBody>> store_body(const Service& service, const Request& request, std::unique_ptr<Payload> payload,
                                      const Encryption& encryption) {
  StoredBody out;
  // Room and the writer come before the first byte, so that a node short of memory answers before the client sends anything.
  const std::uint64_t objects = request.has_parameter("uploadId") || request.appends ? 0 : 1;  // parts are none
  CO_CHECK(co_await make_room(request, payload->length().value_or(0), objects));
  if (payload->length() != 0u) {
    CO_TRY(out.writer, co_await open_writer(service, request, encryption, payload->length()));
  } else {
    CO_CHECK(co_await check_named_key(service, request, encryption));
  }
  while (true) {
    CO_TRY(const ByteView piece, co_await payload->next());
    if (piece.empty()) break;
    out.size += piece.size();
    if (out.size > kUploadBytesMax) co_return too_large(out.size);
    if (!payload->length()) CO_CHECK(co_await make_room(request, piece.size(), 0));
    GABION_CHECK(out.writer, "a body of no bytes has bytes");
    auto appended = co_await out.writer->append(piece);
    if (!appended) co_return failure(request, appended.error());
  }
  CO_CHECK(co_await confirm_room(request));
  out.md5 = encryption.customer ? opaque_digest(service.rng) : payload->md5();
  out.checksum = payload->checksum();
  if (out.size == 0) {
    out.writer.reset();
    co_return out;
  }
  auto written = co_await out.writer->finish();
  if (!written) co_return failure(request, written.error());
  out.written = *std::move(written);
  co_return out;
}

task<S3Result<Bytes>> next_to_copy(const Request& request, data::Reader& reader) {
  const auto told = co_await request.slow->keep_alive();
  if (!told) co_return failure(request, told.error());
  auto piece = co_await reader.next();
  if (!piece) co_return failure(request, piece.error());
  co_return *std::move(piece);
}

task<S3Result<StoredBody>> store_copy(const Service& service, const Request& request, metadata::Object source, ByteRange range,
                                      const Recoding& recoding) {
  StoredBody out;
  out.size = range.length;
  if (range.length == 0) {
    CO_CHECK(co_await check_named_key(service, request, recoding.to));
    co_return out;
  }
  CO_TRY(out.writer, co_await open_writer(service, request, recoding.to, range.length, recoding.spans));
  CO_TRY(const auto reader, co_await open_reader(service, request, recoding.from, source, range.offset, range.length));
  while (true) {
    CO_TRY(const Bytes piece, co_await next_to_copy(request, *reader));
    if (piece.empty()) break;
    auto appended = co_await out.writer->append(piece.view());
    if (!appended) co_return failure(request, appended.error());
  }
  auto written = co_await out.writer->finish();
  if (!written) co_return failure(request, written.error());
  out.written = *std::move(written);
  co_return out;
}

}  // namespace gabion::gateway::s3
