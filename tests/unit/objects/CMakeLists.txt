gabion_test(objects_test unit SOURCES layer_test.cc LINK gateway)
gabion_test(lock_order_test unit LONG SOURCES lock_order_test.cc LINK gateway)
