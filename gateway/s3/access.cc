#include "gateway/s3/access.h"

#include "gateway/s3/bucket/policy_actions.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/version_operations.h"

namespace gabion::gateway::s3 {

task<S3Result<>> admit(const Service& service, Request& request) {
  const Route& route = *request.route;
  objects::BucketRef bucket = objects::BucketRef::parse(request.target.bucket);
  if (route.run == &list_buckets && service.buckets.lists_only_usable(request)) {
    request.bucket.record.set_owner(request.identity->tenant);  // whose limits apply
    co_return co_await service.buckets.admit(request);
  }
  if (route.level == Level::service || route.run == &create_bucket) {
    co_return co_await service.buckets.open_tenant(request, bucket, route.action);
  }
  // Policies may ask for it. It is read before the bucket is looked up, so that waiting for the body does not reveal the bucket.
  if (route.run == &put_object_retention || route.run == &put_object_legal_hold) {
    request.sent_lock.emplace(co_await read_sent_lock(request));
    request.received = service.clock.now();
  }
  if (const std::string* owner = request.find_header("x-amz-expected-bucket-owner")) bucket.expected_owner = *owner;
  request.agrees_to_pay = request.header("x-amz-request-payer") == "requester";

  objects::Intent intent(route.action, request.target.key);
  // The keys of a deletion are in the body, as are the tags of an object.
  intent.deferred = route.action.empty();
  if (intent.deferred) intent.actions.front() = route.run == &put_object_tagging ? "s3:PutObjectTagging" : "s3:DeleteObject";
  intent.actions.back() = accompanying_action(route.action);
  if (const std::string* version = request.find_parameter("versionId")) intent.version = *version;
  if (route.query == "uploadId" && route.action == "s3:PutObject") intent.upload_id = request.parameter("uploadId");
  co_return co_await service.buckets.open(request, bucket, intent);
}

objects::ObjectRef requested_object(const Request& request) {
  objects::ObjectRef out(request.target.key);
  if (const std::string* version = request.find_parameter("versionId")) out.version = *version;
  return out;
}

objects::UploadRef requested_upload(const Request& request) {
  return {request.target.key, std::string(request.parameter("uploadId"))};
}

}  // namespace gabion::gateway::s3
