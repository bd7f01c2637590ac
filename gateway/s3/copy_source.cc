#include "gateway/s3/copy_source.h"

#include "common/encoding.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/facts.h"
#include "gateway/s3/names.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kVersionSuffix = "?versionId=";
constexpr std::string_view kExpectedSourceOwner = "x-amz-source-expected-bucket-owner";

S3Error invalid_source(std::string_view header, std::string text) {
  return S3Error(kInvalidArgument, std::move(text))
      .with("ArgumentName", "x-amz-copy-source")
      .with("ArgumentValue", is_valid_utf8(header) ? std::string(header) : std::string());
}

StatedFact state_source_version(const Request& request, const CopySource& source) {
  auto text = source.version ? std::optional(version_text(request.version_ids, *source.version)) : std::nullopt;
  return StatedFact(request, "s3:versionid", std::move(text));
}

}  // namespace

S3Result<CopySource> parse_copy_source(std::string_view header, const OpaqueIds& version_ids) {
  CopySource out;
  std::string_view path = header;
  if (const auto at = path.rfind(kVersionSuffix); at != std::string_view::npos) {
    out.version = parse_version_text(version_ids, path.substr(at + kVersionSuffix.size()));
    if (!out.version) return invalid_source(header, "Invalid version id specified");
    path = path.substr(0, at);
  }
  auto decoded = percent_decode(path, Plus::literal);
  if (!decoded) return invalid_source(header, "Invalid copy source encoding");
  std::string_view rest = *decoded;
  if (rest.starts_with('/')) rest.remove_prefix(1);
  const auto slash = rest.find('/');
  if (slash == std::string_view::npos || slash + 1 == rest.size()) {
    return invalid_source(header, "Invalid copy source object key");
  }
  out.bucket = rest.substr(0, slash);
  out.key = rest.substr(slash + 1);
  if (!is_addressable_bucket_name(out.bucket)) return invalid_source(header, "Invalid copy source bucket name");
  if (!check_key(out.key)) return invalid_source(header, "Invalid copy source object key");
  return out;
}

task<S3Result<KnownBucket>> find_source_bucket(const Service& service, const Request& request, CopySource source) {
  const auto found = co_await find_bucket(service, request, source.bucket, kExpectedSourceOwner);
  KnownBucket bucket = found ? *found : KnownBucket();
  const KeyActions actions{source.version ? "s3:GetObjectVersion" : "s3:GetObject"};
  const StatedFact named = state_source_version(request, source);
  auto allowed = found ? admit_to_key(service, request, bucket, actions, source.key) : S3Result<>(found.error());
  if (found && request.existing_tags.asked) {
    allowed = co_await authorize_with_tags(service, request, bucket, actions, source.key, source.version);
  }
  if (!is_own(request, bucket.record)) {
    allowed = co_await screen_stranger(service, request, bucket, actions, source.key, source.version, allowed);
  }
  CO_CHECK(allowed);
  co_return bucket;
}

task<S3Result<metadata::Object>> find_source(const Service& service, const Request& request,
                                             const KnownBucket& bucket, CopySource source) {
  constexpr auto kWith = metadata::Metadata::With::manifest;
  const StatedFact named = state_source_version(request, source);
  auto found = source.version ? find_version(service, request, bucket, std::move(source.key), *source.version, kWith)
                              : find_object(service, request, bucket, std::move(source.key), kWith);
  CO_TRY(auto object, co_await std::move(found));
  if (object.version.delete_marker()) {
    co_return S3Error(kInvalidRequest,
                      "The source of a copy request may not specifically refer to a delete marker by version id.");
  }
  if (keeps_versions(bucket.record)) {
    request.exchange.set_header("x-amz-copy-source-version-id", version_text(request.version_ids, object.version.version_id()));
  }
  CO_CHECK(check_copy_conditions(request, object.version, service.clock.wall()));
  co_return object;
}

task<S3Result<WrappedKeys>> keys_for_copy(const Service& service, const Request& request, const metadata::Bucket& from,
                                          const metadata::Object& source, ByteRange range) {
  WrappedKeys out;
  if (from.id() == request.bucket.record.id() || source.version.manifest() == 0) co_return out;
  auto keys = co_await service.data.wrap_for_others(request.context, source.group, source.version.manifest(), source.manifest,
                                                    range.offset, range.length);
  if (!keys) co_return failure(request, keys.error());
  for (metadata::WrappedAnew& key : *keys) *out.Add() = std::move(key);
  co_return out;
}

void note_source(Request& request, const KnownBucket& bucket, const CopySource& source, std::uint64_t size) {
  CopiedFrom& from = request.copied_from.emplace();
  from.bucket = bucket.record;
  from.key = source.key;
  if (source.version) from.version = version_text(request.version_ids, *source.version);
  from.size = size;
}

}  // namespace gabion::gateway::s3
