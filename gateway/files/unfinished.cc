#include "gateway/files/unfinished.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace gabion::gateway::files {
namespace {

constexpr std::size_t kPartsMeasuredAtOnce = 1000;

task<Outcome<UnfinishedUpload>> measure_upload(const Layer& layer, const Call& call, metadata::Upload upload) {
  UnfinishedUpload out;
  out.last_active = upload.initiated_us();
  const objects::UploadRef ref{upload.key(), upload.id()};
  out.upload = std::move(upload);
  for (std::uint32_t after = 0;;) {
    CO_TRY(const auto page, co_await layer.uploads.list_parts(call, ref, after, kPartsMeasuredAtOnce));
    for (const metadata::Part& part : page.parts) {
      out.bytes += part.size();
      out.last_active = std::max<WallMicros>(out.last_active, part.modified_us());
      after = part.number();
    }
    if (!page.truncated || page.parts.empty()) co_return out;
  }
}

}  // namespace

task<Outcome<std::vector<UnfinishedUpload>>> find_unfinished(const Layer& layer, const Call& call, const Entry& top) {
  std::vector<UnfinishedUpload> out;
  const bool is_file = !top.path().empty() && !top.path().ends_with('/');
  metadata::ListUploadsRequest request;
  request.prefix = top.path();
  for (bool more = true; more;) {
    auto page = co_await layer.uploads.list(call, request);
    if (!page && page.error().code == &s3::kAccessDenied) break;
    CO_CHECK(page);
    for (metadata::Upload& upload : page->uploads) {
      if (is_file && upload.key() != top.path()) continue;
      const auto alive = co_await call.keep_alive();
      if (!alive) co_return objects::failure(call, alive.error());
      auto measured = co_await measure_upload(layer, call, std::move(upload));
      // It may have been completed meanwhile.
      if (!measured && measured.error().code->status >= 500) co_return measured.error();
      if (measured) out.push_back(*std::move(measured));
    }
    more = page->truncated;
    request.key_marker = std::move(page->next_key_marker);
    request.upload_id_marker = std::move(page->next_upload_id_marker);
  }
  std::ranges::stable_sort(out, std::greater(), &UnfinishedUpload::bytes);
  co_return out;
}

}  // namespace gabion::gateway::files
