// POST /instant: a file whose content the caller can already read is copied by reference instead of being uploaded.
#include "gateway/disk/placing.h"
#include "gateway/disk/rendering.h"
#include "gateway/disk/routes.h"
#include "gateway/files/files.h"
#include "gateway/http/content_types.h"

namespace gabion::gateway::disk {
namespace {

constexpr s3::ErrorCode kUnknownContent{"UnknownContent", 404, "No file that you can read has this content. Upload it."};

}  // namespace

task<Outcome<>> upload_instantly(const Service& service, Request& request) {
  const objects::Layer& layer = service.layer;
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  const Outcome<> known = fields.allow_only(
      {"parent", "name", "path", "size", "digest", "node", "if_revision", "mtime_ns", "mode", "content_type", "kms_key"});
  CO_CHECK(known);
  CO_TRY(const Place place, read_place(fields));
  CO_TRY(objects::WriteOptions options, read_write(request.version_ids, fields, place));
  CO_TRY(const auto size, fields.integer("size", 0, objects::kObjectBytesMax));
  if (!size) co_return invalid("'size' is missing.");
  CO_TRY(const std::string text, fields.required_text("digest"));
  CO_TRY(const std::string digest, read_digest(text));
  CO_TRY(request.subject, co_await resolve(layer, request, place));
  const objects::ObjectRef target(request.subject);
  CO_CHECK(co_await layer.objects.authorize(request, "s3:PutObject", target));

  CO_TRY(auto found, co_await layer.disks.find_digest(request, digest, static_cast<std::uint64_t>(*size)));
  if (!found) co_return Failure(kUnknownContent);
  // The new file is an upload, not a copy: only the content is the source's.
  options.absorbs = true;
  metadata::Version& attributes = options.attributes;
  if (attributes.content_type().empty()) attributes.set_content_type(std::string(http::guess_content_type(request.subject)));
  const objects::BucketRef from(request.bucket.record.owner(), found->disk);
  const auto copied = co_await files::copy_content(layer, request, from, found->entry, request.subject, std::move(options));
  // The caller has the content, so a source that cannot be read is no reason to fail.
  const bool needs_upload = !copied && (copied.error().code == &files::kSourceChanged || copied.error().code->status >= 500);
  if (needs_upload) co_return Failure(kUnknownContent);
  if (!copied) co_return copied.error();
  co_return co_await request.respond(written_json(request.version_ids, *copied));
}

}  // namespace gabion::gateway::disk
