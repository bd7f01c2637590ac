#include "gateway/s3/object_tags.h"

#include "gateway/s3/access.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kTagging = "x-amz-tagging";
constexpr std::string_view kDirective = "x-amz-tagging-directive";

// authorize() of access.h about an object that has these tags.
S3Result<> authorize_tagged(const Service& service, const Request& request, const KnownBucket& bucket, std::string_view action,
                            std::string_view key, const TagSet& tags) {
  request.existing_tags.known = tags;
  auto allowed = authorize(service, request, bucket, action, key);
  request.existing_tags = ExistingTags();  // the next question may be about another object
  return allowed;
}

// A copy was admitted by what x-amz-tagging says, before it was known that it gets these tags instead.
task<S3Result<>> authorize_taking_over(const Service& service, const Request& request, const TagSet& tags) {
  if (tags.empty() && !request.has_header(kTagging)) co_return S3Result<>();
  request.sent_tags = tags;
  request.existing_tags = ExistingTags();
  const std::string& key = request.target.key;
  auto allowed = authorize(service, request, request.bucket, "s3:PutObject", key);
  if (request.existing_tags.asked) {
    allowed = co_await authorize_with_tags(service, request, request.bucket, {"s3:PutObject"}, key, std::nullopt);
  }
  if (allowed && !tags.empty()) allowed = authorize(service, request, request.bucket, "s3:PutObjectTagging", key);
  request.sent_tags.reset();
  co_return allowed;
}

}  // namespace

S3Result<> read_tags(const Service& service, const Request& request, metadata::Version& version) {
  version.clear_tags();
  const std::string* header = request.find_header(kTagging);
  if (!header || header->empty()) return {};
  TRY(*version.mutable_tags(), parse_tag_header(*header));
  return authorize(service, request, request.bucket, "s3:PutObjectTagging", request.target.key);
}

task<S3Result<>> read_copied_tags(const Service& service, const Request& request, const KnownBucket& from, std::string source_key,
                                  const metadata::Version& source, metadata::Version& version) {
  const std::string_view directive = request.header(kDirective);
  if (directive == "REPLACE") co_return read_tags(service, request, version);
  if (!directive.empty() && directive != "COPY") {
    co_return S3Error(kInvalidArgument, "Unknown tagging directive.")
        .with("ArgumentName", std::string(kDirective))
        .with("ArgumentValue", std::string(directive));
  }
  *version.mutable_tags() = source.tags();
  if (!source.tags().empty()) {
    CO_CHECK(authorize_tagged(service, request, from, "s3:GetObjectTagging", source_key, source.tags()));
  }
  co_return co_await authorize_taking_over(service, request, source.tags());
}

void set_tagging_count(const Service& service, Request& request, const metadata::Version& version) {
  if (version.tags().empty()) return;
  const auto allowed =
      authorize_tagged(service, request, request.bucket, "s3:GetObjectTagging", request.target.key, version.tags());
  if (!allowed) return;
  request.exchange.set_header("x-amz-tagging-count", std::to_string(version.tags_size()));
}

task<S3Result<>> authorize_with_tags(const Service& service, const Request& request, const KnownBucket& bucket,
                                     KeyActions actions, std::string key,
                                     std::optional<std::string> version) {
  constexpr auto kWith = metadata::Metadata::With::version;
  auto reading = version ? service.metadata.version(request.context, bucket.record.id(), key, *version, kWith)
                         : service.metadata.object(request.context, bucket.record.id(), key, kWith);
  const auto found = co_await std::move(reading);
  if (!found && found.error().code != Errc::not_found) co_return failure(request, found.error());
  const TagSet tags = found ? found->version.tags() : TagSet();
  for (const std::string_view action : actions) {
    if (!action.empty()) CO_CHECK(authorize_tagged(service, request, bucket, action, key, tags));
  }
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
