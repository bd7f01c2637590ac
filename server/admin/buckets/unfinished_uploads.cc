#include "server/admin/buckets/unfinished_uploads.h"

#include <algorithm>

#include "gateway/objects/names.h"
#include "gateway/usage/stock.h"

namespace gabion::serve {
namespace {

task<Result<void>> count_idle_uploads(metadata::Metadata& metadata, Clock& clock, Context ctx, metadata::BucketId bucket,
                                      WallMicros idle_since, IdleUploads& out) {
  metadata::ListUploadsRequest request;
  request.bucket = bucket;
  for (bool more = true; more;) {
    CO_TRY(const auto page, co_await metadata.list_uploads(ctx, request));
    for (const metadata::Upload& upload : page.uploads) {
      if (clock.now() >= ctx.deadline) co_return Error(Errc::deadline, "there are too many uploads");
      if (upload.initiated_us() > idle_since) continue;
      CO_TRY(const auto progress, co_await read_upload_progress(metadata, ctx, bucket, upload));
      if (!progress || progress->last_activity > idle_since || progress->bytes == 0) continue;
      ++out.count;
      out.bytes += progress->bytes;
    }
    more = page.truncated;
    request.key_marker = page.next_key_marker;
    request.upload_id_marker = page.next_upload_id_marker;
  }
  co_return Result<void>();
}

}  // namespace

task<Result<std::optional<UploadProgress>>> read_upload_progress(metadata::Metadata& metadata, Context ctx,
                                                                 metadata::BucketId bucket, metadata::Upload upload) {
  constexpr std::size_t kPartsPerPage = 1000;
  UploadProgress out{0, upload.initiated_us()};
  for (std::uint32_t after = 0;;) {
    const auto page = co_await metadata.list_parts(ctx, bucket, upload.key(), upload.id(), after, kPartsPerPage);
    if (!page && page.error().code == Errc::not_found) co_return std::optional<UploadProgress>();
    if (!page) co_return page.error();
    for (const metadata::Part& part : page->parts) {
      out.bytes += part.size();
      out.last_activity = std::max<WallMicros>(out.last_activity, part.modified_us());
      after = part.number();
    }
    if (!page->truncated) co_return std::optional(out);
  }
}

task<SurveyedUploads> survey_uploads(metadata::Metadata& metadata, Clock& clock, Context ctx, std::uint64_t idle_seconds) {
  SurveyedUploads out;
  out.idle_seconds = idle_seconds;
  const WallMicros now = clock.wall(), idle_since = now - std::min<WallMicros>(now, idle_seconds * 1'000'000);
  const auto stock = co_await gateway::usage::take_stock(metadata, ctx, now);
  out.is_complete = stock.has_value();
  if (!stock) co_return out;
  const auto has_parts = [](const gateway::usage::StoredClass& stored) { return stored.upload_bytes() != 0; };
  for (const gateway::usage::StoredBucket& bucket : stock->buckets()) {
    if (bucket.name().empty() || std::ranges::none_of(bucket.classes(), has_parts)) continue;
    IdleUploads idle{bucket.tenant(), std::string(gateway::objects::name_in_tenant(bucket.name()))};
    const auto counted = co_await count_idle_uploads(metadata, clock, ctx, bucket.bucket(), idle_since, idle);
    if (idle.count != 0) out.buckets.push_back(std::move(idle));
    out.is_complete = counted.has_value();
    if (!counted) break;
  }
  co_return out;
}

}  // namespace gabion::serve
