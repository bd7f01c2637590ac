gabion_fuzz(fuzz_disk_requests SOURCES fuzz_requests.cc LINK gateway)
