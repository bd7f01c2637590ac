gabion_test(data_test unit
  SOURCES collector_test.cc compression_test.cc deduplication_test.cc executor_test.cc failures_test.cc format_test.cc
    layout_change_test.cc memory_test.cc newer_ring_test.cc orphans_test.cc pace_test.cc reencode_test.cc repair_test.cc
    rebuild_test.cc round_trip_test.cc slow_drives_test.cc distant_drives_test.cc write_test.cc full_domains_test.cc
  LINK maintenance)
gabion_test(keys_test unit LONG SOURCES destroyer_test.cc frozen_writer_test.cc keys_test.cc rewrap_test.cc LINK maintenance)
gabion_test(health_test unit LONG SOURCES census_test.cc object_scrub_test.cc LINK maintenance)
