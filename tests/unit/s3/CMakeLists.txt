set(GABION_UNITY_FILES 12)  # in larger units, the names of these files collide
gabion_test(s3_test unit
  SOURCES access_matrix_test.cc audit_test.cc bucket_policy_test.cc buckets_test.cc
  conditions_test.cc copy_test.cc delete_objects_test.cc errors_test.cc facts_test.cc listing_test.cc
  multipart_copy_test.cc multipart_test.cc names_test.cc object_metadata_test.cc object_lock_test.cc objects_test.cc
  range_test.cc tenants_test.cc unsupported_test.cc versions_test.cc xml_test.cc acl_matrix_test.cc acl_test.cc
  cors_test.cc post_object_test.cc request_payment_test.cc tags_test.cc website_test.cc lifecycle_test.cc
  notification_test.cc encryption_test.cc renaming_test.cc limited_exchange_test.cc
  LINK gateway)
