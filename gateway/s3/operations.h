// The S3 operations, one a file. Each reads what it needs from the request, answers through its exchange, and returns an
// error only when it has not answered. References must outlive the task.
#pragma once

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

using Operation = task<S3Result<>> (*)(const Service& service, Request& request);

// Service and buckets.
task<S3Result<>> list_buckets(const Service& service, Request& request);
task<S3Result<>> create_bucket(const Service& service, Request& request);
task<S3Result<>> head_bucket(const Service& service, Request& request);
task<S3Result<>> delete_bucket(const Service& service, Request& request);
task<S3Result<>> get_bucket_location(const Service& service, Request& request);
task<S3Result<>> list_objects(const Service& service, Request& request);
task<S3Result<>> list_objects_v2(const Service& service, Request& request);
task<S3Result<>> list_multipart_uploads(const Service& service, Request& request);
task<S3Result<>> delete_objects(const Service& service, Request& request);

// Who may use a bucket and its objects, beside the policies of identities.
task<S3Result<>> get_listed_configuration(const Service& service, Request& request);
task<S3Result<>> get_bucket_encryption(const Service& service, Request& request);
task<S3Result<>> put_bucket_encryption(const Service& service, Request& request);
task<S3Result<>> delete_bucket_encryption(const Service& service, Request& request);
task<S3Result<>> get_bucket_policy(const Service& service, Request& request);
task<S3Result<>> put_bucket_policy(const Service& service, Request& request);
task<S3Result<>> delete_bucket_policy(const Service& service, Request& request);
task<S3Result<>> get_bucket_policy_status(const Service& service, Request& request);
task<S3Result<>> get_bucket_lifecycle(const Service& service, Request& request);
task<S3Result<>> put_bucket_lifecycle(const Service& service, Request& request);
task<S3Result<>> delete_bucket_lifecycle(const Service& service, Request& request);
task<S3Result<>> get_bucket_notification(const Service& service, Request& request);
task<S3Result<>> put_bucket_notification(const Service& service, Request& request);
task<S3Result<>> get_bucket_logging(const Service& service, Request& request);
task<S3Result<>> put_bucket_logging(const Service& service, Request& request);
task<S3Result<>> get_bucket_inventory(const Service& service, Request& request);  // one, or the list of them
task<S3Result<>> put_bucket_inventory(const Service& service, Request& request);
task<S3Result<>> delete_bucket_inventory(const Service& service, Request& request);
task<S3Result<>> get_bucket_ownership_controls(const Service& service, Request& request);
task<S3Result<>> put_bucket_ownership_controls(const Service& service, Request& request);
task<S3Result<>> delete_bucket_ownership_controls(const Service& service, Request& request);
task<S3Result<>> get_public_access_block(const Service& service, Request& request);
task<S3Result<>> put_public_access_block(const Service& service, Request& request);
task<S3Result<>> delete_public_access_block(const Service& service, Request& request);
task<S3Result<>> get_bucket_acl(const Service& service, Request& request);
task<S3Result<>> put_bucket_acl(const Service& service, Request& request);
task<S3Result<>> get_object_acl(const Service& service, Request& request);
task<S3Result<>> put_object_acl(const Service& service, Request& request);

// Configuration that a bucket truthfully has or lacks (bucket_configuration.cc).
task<S3Result<>> get_bucket_versioning(const Service& service, Request& request);
task<S3Result<>> get_bucket_encryption(const Service& service, Request& request);
task<S3Result<>> get_bucket_request_payment(const Service& service, Request& request);
task<S3Result<>> get_empty_configuration(const Service& service, Request& request);
task<S3Result<>> put_bucket_acceleration(const Service& service, Request& request);
task<S3Result<>> get_bucket_replication(const Service& service, Request& request);
task<S3Result<>> put_bucket_replication(const Service& service, Request& request);
task<S3Result<>> delete_bucket_replication(const Service& service, Request& request);
task<S3Result<>> get_object_tagging(const Service& service, Request& request);

// Who pays (request_payment.cc), and what browsers need.
task<S3Result<>> put_bucket_request_payment(const Service& service, Request& request);
task<S3Result<>> get_bucket_cors(const Service& service, Request& request);
task<S3Result<>> put_bucket_cors(const Service& service, Request& request);
task<S3Result<>> delete_bucket_cors(const Service& service, Request& request);
task<S3Result<>> get_bucket_website(const Service& service, Request& request);
task<S3Result<>> put_bucket_website(const Service& service, Request& request);
task<S3Result<>> delete_bucket_website(const Service& service, Request& request);
// Tags (tagging.cc).
task<S3Result<>> put_object_tagging(const Service& service, Request& request);
task<S3Result<>> delete_object_tagging(const Service& service, Request& request);
task<S3Result<>> get_bucket_tagging(const Service& service, Request& request);
task<S3Result<>> put_bucket_tagging(const Service& service, Request& request);
task<S3Result<>> delete_bucket_tagging(const Service& service, Request& request);
// The tags of a bucket through S3 Control (control.cc).
task<S3Result<>> list_tags_for_resource(const Service& service, Request& request);
task<S3Result<>> tag_resource(const Service& service, Request& request);
task<S3Result<>> untag_resource(const Service& service, Request& request);
// MinIO's stream of events (listen.cc).
task<S3Result<>> listen_bucket_notification(const Service& service, Request& request);
// Objects.
task<S3Result<>> put_object(const Service& service, Request& request);
task<S3Result<>> post_object(const Service& service, Request& request);
task<S3Result<>> get_object(const Service& service, Request& request);
task<S3Result<>> head_object(const Service& service, Request& request);
task<S3Result<>> delete_object(const Service& service, Request& request);
task<S3Result<>> copy_object(const Service& service, Request& request);
task<S3Result<>> rename_object(const Service& service, Request& request);
task<S3Result<>> get_object_attributes(const Service& service, Request& request);

// Multipart uploads.
task<S3Result<>> create_multipart_upload(const Service& service, Request& request);
task<S3Result<>> upload_part(const Service& service, Request& request);
task<S3Result<>> upload_part_copy(const Service& service, Request& request);
task<S3Result<>> complete_multipart_upload(const Service& service, Request& request);
task<S3Result<>> abort_multipart_upload(const Service& service, Request& request);
task<S3Result<>> list_parts(const Service& service, Request& request);

}  // namespace gabion::gateway::s3
