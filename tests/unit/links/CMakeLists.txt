gabion_test(links_test unit SOURCES links_test.cc subtree_test.cc LINK gateway_links gateway_s3 metadata)
