gabion_test(previews_test unit SOURCES previews_test.cc sandbox_test.cc LINK gateway)
