# s3: the S3 dialect, one operation a file.
add_subdirectory(auth)
gabion_protobuf(gateway_s3_records SOURCES encryption.proto reports.proto)

gabion_component(gateway_s3
  SOURCES
    abort_multipart_upload.cc access.cc acl.cc append_object.cc audited_exchange.cc bucket_configuration.cc bucket_policy.cc
    bucket_versioning.cc catalog.cc checksums.cc complete_multipart_upload.cc conditions.cc copy_object.cc
    copy_source.cc create_bucket.cc create_multipart_upload.cc delete_bucket.cc delete_object.cc delete_objects.cc
    get_bucket_location.cc charged.cc get_object.cc get_object_attributes.cc facts.cc head_bucket.cc header_rules.cc
    health.cc list_buckets.cc list_multipart_uploads.cc list_object_versions.cc list_objects.cc list_parts.cc
    listing.cc lock_bodies.cc locks.cc names.cc numbers.cc object_headers.cc object_lock.cc opaque_token.cc
    put_object.cc range.cc rename_object.cc request.cc request_bodies.cc respond.cc routes.cc s3_handler.cc s3_metrics.cc
    second_factor.cc slow_exchange.cc stored_body.cc upload_part.cc upload_part_copy.cc uploads.cc versions.cc write_check.cc xml.cc
    limited_exchange.cc limits.cc acl_request.cc bucket_access.cc bucket_documents.cc get_acl.cc new_access.cc
    owners_answer.cc ownership_controls.cc public_access_block.cc put_acl.cc bucket_cors.cc bucket_website.cc
    configuration.cc cors.cc cross_origin.cc form_parser.cc form_policy.cc form_upload.cc object_tags.cc
    post_object.cc request_payment.cc tagging.cc tags.cc website.cc website_pages.cc bucket_lifecycle.cc
    bucket_notification.cc lifecycle_body.cc lifecycle_dates.cc notification_body.cc xml_fields.cc
    bucket_encryption.cc customer_key.cc encrypted_data.cc encryption.cc held_exchange.cc
    access_log.cc bucket_inventory.cc bucket_logging.cc delivery.cc inventory_body.cc logging_body.cc origin.cc
  LINK common gateway_s3_records gateway_upkeep gateway_limits gateway_usage gateway_http gateway_data gateway_s3_auth
    gateway_iam gateway_policy metadata_records pugixml::pugixml)
