gabion_test(objects_test unit SOURCES layer_test.cc LINK gateway_s3 metadata)
gabion_test(lock_order_test unit SOURCES lock_order_test.cc LINK gateway_s3 gateway_webdav metadata)
