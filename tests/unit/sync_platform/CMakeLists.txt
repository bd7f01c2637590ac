gabion_test(sync_platform_test unit
  SOURCES changes_test.cc filter_test.cc late_writes_test.cc reading_test.cc staging_test.cc watching_test.cc windows_test.cc
  LINK sync)
