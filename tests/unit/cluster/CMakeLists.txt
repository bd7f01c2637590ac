gabion_test(cluster_test unit LONG
  SOURCES absences_test.cc classes_test.cc control_test.cc devices_test.cc fence_test.cc layout_property_test.cc layout_test.cc
    level_change_test.cc link_faults_test.cc narrowing_test.cc placement_test.cc ring_history_test.cc rings_test.cc
    splitter_test.cc survival_test.cc
  LINK gateway)
