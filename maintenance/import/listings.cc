#include "maintenance/import/listings.h"

#include <fmt/format.h>

#include <iterator>
#include <memory>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "maintenance/remotes/place.h"

namespace gabion::importer {
namespace {

constexpr std::uint32_t kPageOfOneKey = 20;
constexpr std::uint64_t kEtagPartsMax = 1'000'000;

task<Result<bool>> fetch_source(const Job& job, const BucketPair& bucket, s3client::ListOptions& options,
                                std::deque<s3client::Listed>& out) {
  CO_CHECK(job.check_running());
  auto asking =
      bucket.lists_versions ? job.source->list_versions(bucket.name, options) : job.source->list_objects(bucket.name, options);
  CO_TRY(s3client::Listing page, co_await std::move(asking));
  if (page.truncated && page.next == options.after && page.next_version == options.after_version) {
    co_return Error(Errc::unavailable, fmt::format("the source's listing of {} does not advance", bucket.name));
  }
  std::erase_if(page.entries, [](const s3client::Listed& entry) { return entry.key.starts_with(remotes::kReplicaTokenPrefix); });
  std::ranges::move(page.entries, std::back_inserter(out));
  options.after = std::move(page.next);
  options.after_version = std::move(page.next_version);
  options.start_after.clear();
  options.limit = s3client::ListOptions().limit;
  co_return page.truncated;
}

task<Result<bool>> fetch_local(const Job& job, metadata::ListVersionsRequest& request, std::deque<metadata::ListedVersion>& out) {
  CO_CHECK(job.check_running());
  CO_TRY(metadata::VersionPage page, co_await job.services.metadata.list_versions(job.soon(), request));
  std::ranges::move(page.versions, std::back_inserter(out));
  request.key_marker = std::move(page.next_key_marker);
  request.version_marker = std::move(page.next_version_marker);
  co_return page.truncated;
}

KeyListing<s3client::Listed> source_listing(const Job& job, const BucketPair& bucket, s3client::ListOptions first) {
  const auto options = std::make_shared<s3client::ListOptions>(std::move(first));
  return KeyListing<s3client::Listed>([&job, &bucket, options](auto& out) { return fetch_source(job, bucket, *options, out); });
}

KeyListing<metadata::ListedVersion> local_listing(const Job& job, const BucketPair& bucket, metadata::ListVersionsRequest first) {
  first.bucket = bucket.record.id();
  const auto request = std::make_shared<metadata::ListVersionsRequest>(std::move(first));
  return KeyListing<metadata::ListedVersion>([&job, request](auto& out) { return fetch_local(job, *request, out); });
}

std::string signature(WallMicros modified, std::uint64_t size, std::string_view etag, std::uint32_t parts, bool marker,
                      bool null) {
  return fmt::format("{} {} {} {} {} {}", modified, size, parts, marker, null, etag);
}

}  // namespace

KeyListing<s3client::Listed> list_source(const Job& job, const BucketPair& bucket, std::string after) {
  s3client::ListOptions options;
  (bucket.lists_versions ? options.after : options.start_after) = std::move(after);
  return source_listing(job, bucket, std::move(options));
}

KeyListing<metadata::ListedVersion> list_local(const Job& job, const BucketPair& bucket, std::string after) {
  metadata::ListVersionsRequest request;
  request.key_marker = std::move(after);
  return local_listing(job, bucket, std::move(request));
}

task<Result<SourceVersions>> source_versions(const Job& job, const BucketPair& bucket, std::string key) {
  s3client::ListOptions options;
  options.prefix = key;
  options.limit = kPageOfOneKey;
  auto listing = source_listing(job, bucket, std::move(options));
  CO_TRY(SourceVersions first, co_await listing.next());
  if (!first.empty() && first.front().key != key) first.clear();
  co_return first;
}

task<Result<LocalVersions>> local_versions(const Job& job, const BucketPair& bucket, std::string key) {
  metadata::ListVersionsRequest request;
  request.prefix = key;
  request.limit = kPageOfOneKey;
  auto listing = local_listing(job, bucket, std::move(request));
  CO_TRY(LocalVersions first, co_await listing.next());
  if (!first.empty() && first.front().key != key) first.clear();
  co_return first;
}

metadata::Version stored_form(const s3client::Listed& version) {
  metadata::Version out;
  out.set_modified_us(std::max<WallMicros>(version.modified, 1));
  if (version.delete_marker) {
    out.set_delete_marker(true);
    return out;
  }
  out.set_size(version.size);
  const std::string_view text = version.etag;
  const std::size_t dash = text.find('-');
  const auto digest = hex_decode(text.substr(0, dash));
  const std::uint64_t parts = dash == std::string_view::npos ? 0 : parse_u64(text.substr(dash + 1)).value_or(kEtagPartsMax);
  const bool is_usual = digest && digest->size() == 16 && parts < kEtagPartsMax;
  out.set_etag(is_usual ? *digest : md5(as_bytes(text)));
  out.set_etag_parts(is_usual ? static_cast<std::uint32_t>(parts) : 0);
  return out;
}

std::string signature_of(const s3client::Listed& version) {
  const metadata::Version stored = stored_form(version);
  return signature(stored.modified_us(), stored.size(), stored.etag(), stored.etag_parts(), version.delete_marker,
                   is_null(version));
}

std::string signature_of(const metadata::ListedVersion& version) {
  return signature(version.modified, version.size, version.etag, version.etag_parts, version.delete_marker,
                   version.version_id.empty());
}

}  // namespace gabion::importer
