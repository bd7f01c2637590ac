#include "gateway/objects/rules/stored_body.h"

#include "common/async.h"
#include "common/check.h"
#include "common/crypto/digest.h"
#include "gateway/aws/checksum.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/key_choice.h"
#include "gateway/objects/rules/limits.h"
#include "gateway/objects/rules/links.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/objects/rules/swift_quotas.h"

namespace gabion::gateway::objects {
namespace {

Failure upload_too_large(const Call& call, std::uint64_t proposed) {
  return Failure(s3::kEntityTooLarge)
      .with("ProposedSize", std::to_string(proposed))
      .with("MaxSizeAllowed", std::to_string(call.upload_bytes_max));
}

task<Outcome<Bytes>> next_to_copy(const Call& call, Reader& reader) {
  CO_CHECK(answered(call, co_await call.keep_alive()));
  co_return co_await reader.next();
}

task<Outcome<>> finish_writing(const Call& call, StoredBody& body) {
  CO_TRY(body.written, answered(call, co_await body.writer->finish()));
  co_return Outcome<>();
}

// The client has sent its last byte, so the rights can be read while the drives write.
task<Outcome<>> finish_and_renew(const Backend& backend, const Call& call, StoredBody& body) {
  std::vector<task<Outcome<>>> both;
  both.push_back(renew_rights(backend, call));
  both.push_back(finish_writing(call, body));
  const auto outcomes = co_await gather(std::move(both));
  co_return outcomes.front() ? outcomes.back() : outcomes.front();
}

}  // namespace

task<Outcome<StoredBody>> store_body(const Backend& backend, const Call& call, Body& body, const Destination& to) {
  StoredBody out;
  const std::optional<std::uint64_t> length = body.length();
  if (length.value_or(0) > call.upload_bytes_max) co_return upload_too_large(call, *length);
  // Room and the writer come before the first byte, so that a node short of memory answers before the client sends anything.
  const bool counts = to.is_object && has_swift_quota(call);
  if (counts) CO_CHECK(co_await check_swift_quotas(backend, call, to.key, length.value_or(0)));
  CO_CHECK(co_await make_room(backend, call, to.key, length.value_or(0), to.is_object ? 1 : 0));
  if (length != 0u) {
    CO_TRY(out.writer, co_await open_writer(backend, call, to, length));
  } else {
    CO_CHECK(co_await check_named_key(backend, call, to));
  }
  while (true) {
    CO_TRY(const ByteView piece, co_await body.next());
    if (piece.empty()) break;
    out.size += piece.size();
    if (out.size > call.upload_bytes_max) co_return upload_too_large(call, out.size);
    if (!length) CO_CHECK(co_await make_room(backend, call, to.key, piece.size(), 0));
    GABION_CHECK(out.writer, "a body of no bytes has bytes");
    auto appended = co_await out.writer->append(piece);
    if (!appended) co_return failure(call, appended.error());
  }
  CO_CHECK(co_await confirm_room(call));
  if (counts) CO_CHECK(co_await check_swift_quotas(backend, call, to.key, out.size));
  out.md5 = to.encryption.customer ? opaque_digest(backend.rng) : body.md5();
  out.checksum = body.checksum();
  if (out.size == 0) {
    out.writer.reset();
    co_return out;
  }
  auto finishing = are_rights_old(backend, call) ? finish_and_renew(backend, call, out) : finish_writing(call, out);
  const ClusterWait wait(backend, call);
  CO_CHECK(co_await std::move(finishing));
  co_return out;
}

task<Outcome<StoredBody>> store_copy(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                                     const Destination& to) {
  StoredBody out;
  out.size = range.length;
  if (range.length == 0) {
    CO_CHECK(co_await check_named_key(backend, call, to));
    co_return out;
  }
  CO_TRY(out.writer, co_await open_writer(backend, call, to, range.length));
  CO_TRY(const auto reader, co_await open_content(backend, call, source, range));
  while (true) {
    CO_TRY(const Bytes piece, co_await next_to_copy(call, *reader));
    if (piece.empty()) break;
    auto appended = co_await out.writer->append(piece.view());
    if (!appended) co_return failure(call, appended.error());
  }
  CO_TRY(out.written, answered(call, co_await out.writer->finish()));
  co_return out;
}

task<Outcome<Digests>> digest_source(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range,
                                     metadata::ChecksumAlgorithm algorithm, bool with_md5) {
  Digest md5(DigestKind::md5);
  s3::ChecksumStream checksum(*s3::checksum_kind(algorithm));
  CO_TRY(const auto reader, co_await open_content(backend, call, source, range));
  while (true) {
    CO_TRY(const Bytes piece, co_await next_to_copy(call, *reader));
    if (piece.empty()) break;
    if (with_md5) md5.update(piece.view());
    checksum.update(piece.view());
  }
  Digests out;
  if (with_md5) out.md5 = md5.finish();
  out.checksum.set_algorithm(algorithm);
  out.checksum.set_value(checksum.finish());
  co_return out;
}

}  // namespace gabion::gateway::objects
