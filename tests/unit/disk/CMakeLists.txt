gabion_test(disk_test unit SOURCES disk_test.cc LINK gateway)
