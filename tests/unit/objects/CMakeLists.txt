gabion_test(objects_test unit SOURCES layer_test.cc LINK gateway_s3 metadata)
