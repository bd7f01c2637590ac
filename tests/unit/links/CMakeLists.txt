gabion_test(links_test unit LONG SOURCES links_test.cc subtree_test.cc LINK gateway)
