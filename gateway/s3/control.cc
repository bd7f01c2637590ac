#include "gateway/s3/control.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "gateway/aws/xml_fields.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::string_view kControlRoot = "/v20180820/";
constexpr std::string_view kBucketTagsPath = "/v20180820/tags/arn:aws:s3:::";
constexpr int kRetagAttempts = 32;  // while other callers change the tags too

struct BucketTags {
  TagSet tags;
  std::uint64_t revision = 0;
};

task<S3Result<BucketTags>> read_bucket_tags(const Service& service, const Request& request) {
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_TAGGING));
  BucketTags out;
  if (!document) co_return out;
  out.revision = document->revision();
  CO_TRY(out.tags, parse_tagging(document->content(), kBucketTagsMax));
  co_return out;
}

// Tags with other keys stay, also those that another caller sets meanwhile.
task<S3Result<>> retag(const Service& service, Request& request, std::vector<std::string> removed, TagSet added) {
  for (const metadata::Pair& tag : added) removed.push_back(tag.name());
  const auto goes = [&](const metadata::Pair& tag) { return std::ranges::count(removed, tag.name()) != 0; };
  for (int attempt = 1;; ++attempt) {
    CO_TRY(BucketTags current, co_await read_bucket_tags(service, request));
    TagSet& tags = current.tags;
    tags.erase(std::remove_if(tags.begin(), tags.end(), goes), tags.end());
    tags.MergeFrom(added);
    std::string content = tags.empty() ? std::string() : tagging_xml(tags);
    if (!tags.empty()) CO_CHECK(parse_tagging(content, kBucketTagsMax));
    const auto set =
        co_await service.buckets.set_document(request, metadata::DOCUMENT_TAGGING, std::move(content), current.revision);
    if (set) break;
    if (set.error().code != &objects::kChangedMeanwhile || attempt == kRetagAttempts) co_return set.error();
  }
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace

bool is_control_request(const http::RequestHead& head) {
  return head.target.starts_with(kControlRoot) && head.find("x-amz-account-id") != nullptr;
}

S3Result<Target> find_control_target(std::string_view path) {
  if (!path.starts_with(kBucketTagsPath)) return Target();
  TRY(Target target, find_target(path.substr(kBucketTagsPath.size()), {}, {}));
  return target.key.empty() ? target : Target();
}

S3Error unsupported_control_operation() {
  return {kNotImplemented, "Of S3 Control, only ListTagsForResource, TagResource and UntagResource of buckets are supported."};
}

task<S3Result<>> list_tags_for_resource(const Service& service, Request& request) {
  CO_TRY(const BucketTags current, co_await read_bucket_tags(service, request));
  XmlWriter xml("ListTagsForResourceResult", XmlWriter::Namespace::none);
  xml.open("Tags");
  write_tags(xml, current.tags);
  xml.close("Tags");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> tag_resource(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kTaggingBytesMax));
  CO_TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "TagResourceRequest"));
  const XmlElement list = document.root().child("Tags");
  if (!list.exists()) co_return malformed_xml("TagResourceRequest needs Tags");
  CO_TRY(TagSet added, parse_tags(list, kBucketTagsMax));
  std::vector<std::string> removed;
  co_return co_await retag(service, request, std::move(removed), std::move(added));
}

task<S3Result<>> untag_resource(const Service& service, Request& request) {
  std::vector<std::string> removed;
  for (const QueryParameter& parameter : request.uri.query) {
    if (parameter.name == "tagKeys") removed.push_back(parameter.value);
  }
  if (removed.empty()) co_return invalid_argument("UntagResource needs at least one key", "tagKeys", "");
  TagSet added;
  co_return co_await retag(service, request, std::move(removed), std::move(added));
}

}  // namespace gabion::gateway::s3
