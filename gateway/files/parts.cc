#include "gateway/files/parts.h"

#include "common/digest_parts.h"
#include "gateway/files/steps.h"
#include "gateway/objects/versions.h"

namespace gabion::gateway::files {
namespace {

task<Outcome<metadata::Version>> fill_upload(const Layer& layer, const Call& call, const NewFile& file, const PartWriter& write,
                                             const objects::UploadRef& ref) {
  const std::uint64_t size = *file.length;
  static_assert(kDigestPartsMax == objects::kPartNumberMax);
  const std::uint64_t part_bytes = digest_part_bytes(size);
  CO_TRY(const metadata::Upload upload, co_await layer.uploads.find(call, ref));
  objects::CompleteOptions options;
  objects::PartOptions part;
  for (std::uint64_t offset = 0; offset < size; offset += part_bytes) {
    ++part.number;
    const objects::ByteRange range(offset, std::min(part_bytes, size - offset));
    const auto work = [&](const Call& step) { return write(step, upload, range, part); };
    CO_TRY(const auto stored,
           co_await run_step(layer, call, disk_of(call), objects::Step("UploadPart", "PUT", {}, ref.key), work));
    objects::PartToComplete& done = options.parts.emplace_back();
    done.number = part.number;
    done.etag = objects::etag_text(stored.part.md5(), 0);
    done.checksum = stored.part.checksum();
  }
  options.conditions = file.options.conditions;
  options.check_object = [&file](const metadata::Version& version) {
    return file.digest && *file.digest != version.checksum().value() ? Outcome<>(wrong_digest()) : Outcome<>();
  };
  CO_TRY(auto stored, co_await layer.uploads.complete(call, ref, options));
  co_return std::move(stored.version);
}

}  // namespace

Failure wrong_digest() { return {s3::kBadDigest, "The content does not have the stated SHA-256 digest."}; }

task<Outcome<metadata::Version>> store_in_parts(const Layer& layer, const Call& call, const NewFile& file,
                                                const PartWriter& write) {
  if (*file.length > objects::kObjectBytesMax) co_return Failure(s3::kEntityTooLarge, "A file has at most 5 TiB.");
  CO_TRY(auto begun, co_await layer.uploads.begin(call, file.path, file.options, metadata::SHA256, true));
  const objects::UploadRef ref{file.path, std::move(begun.id)};
  auto stored = co_await fill_upload(layer, call, file, write, ref);
  // If this fails too, the disk's lifecycle rule removes the parts.
  if (!stored) co_await layer.uploads.abort(call, ref);
  co_return stored;
}

}  // namespace gabion::gateway::files
