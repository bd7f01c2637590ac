// DeleteObjects: https://docs.aws.amazon.com/AmazonS3/latest/API/API_DeleteObjects.html
#include <algorithm>

#include "gateway/aws/xml.h"
#include "gateway/objects/page_memory.h"
#include "gateway/s3/access.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/facts.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/request_bodies.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kDeletionBytesMax = 2 * MiB;

objects::Removal to_removal(const Request& request, const KeyToDelete& key) {
  objects::Removal out;
  out.object = objects::ObjectRef(request.stored_key(key.key), key.version_id);
  if (key.etag) {
    EtagList list = EtagList::parse(*key.etag);
    if (!list.any && list.tags.empty()) list.tags.emplace_back();  // a condition that nothing meets
    out.conditions.emplace().set_if_match_any(list.any);
    for (const auto& tag : list.tags) out.conditions->add_if_match(tag);
  }
  out.if_size = key.size;
  out.if_modified = key.modified;
  return out;
}

std::string to_xml(const Request& request, const DeleteBody& wanted, const std::vector<S3Result<objects::Removed>>& results) {
  XmlWriter xml("DeleteResult", XmlWriter::Namespace::s3, 256 + results.size() * 128);
  for (std::size_t i = 0; i < results.size(); ++i) {
    const KeyToDelete& key = wanted.keys[i];
    const auto& result = results[i];
    if (result && wanted.quiet) continue;
    xml.open(result ? "Deleted" : "Error");
    xml.text("Key", key.key);
    if (key.version_id) xml.text("VersionId", *key.version_id);
    if (!result) {
      xml.text("Code", result.error().code->name);
      xml.text("Message", result.error().message);
    } else if (const objects::Removed& removed = *result; removed && removed->delete_marker()) {
      xml.boolean("DeleteMarker", true);
      xml.text("DeleteMarkerVersionId", version_text(request.version_ids, removed->version_id()));
    }
    xml.close(result ? "Deleted" : "Error");
  }
  return std::move(xml).finish();
}

task<S3Result<DeleteBody>> read_keys(Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  if (!payload->has_client_checksum()) {
    co_return S3Error(kInvalidRequest, "Missing required header for this request: Content-MD5 OR x-amz-checksum-*");
  }
  CO_TRY(auto body, co_await payload->read_all(kDeletionBytesMax));
  co_return parse_delete(std::move(body));
}

}  // namespace

task<S3Result<>> delete_objects(const Service& service, Request& request) {
  const auto wanted = co_await read_keys(request);
  // A caller of another tenant that has not shown a right to any key does not even learn that the bucket exists.
  if (!wanted) co_return is_own(request, request.bucket.record) ? wanted.error() : S3Error(kAccessDenied);
  std::vector<objects::Removal> removals;
  removals.reserve(wanted->keys.size());
  std::size_t response_bytes = 0;
  for (const KeyToDelete& key : wanted->keys) {
    removals.push_back(to_removal(request, key));
    response_bytes += objects::memory_of(key.key + key.version_id.value_or(""));
  }
  http::ResponseHold hold(request.exchange.response_account());
  CO_CHECK(co_await objects::reserve_for_response(request, hold, response_bytes));
  const objects::RemoveOptions options = read_remove_options(request);
  CO_TRY(const auto results, co_await service.objects.remove(request, removals, options));
  co_return co_await respond_xml(request, to_xml(request, *wanted, results));
}

}  // namespace gabion::gateway::s3
