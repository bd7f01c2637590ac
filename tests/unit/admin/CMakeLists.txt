gabion_test(unit_admin unit LONG
  SOURCES accounts_api_test.cc api_test.cc control_test.cc front_test.cc layout_changes_test.cc narrow_plan_test.cc
    ranges_test.cc redundancy_test.cc screens_test.cc table_test.cc traffic_test.cc typed_test.cc voters_test.cc
  LINK commands serve)
