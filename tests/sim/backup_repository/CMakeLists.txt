gabion_test(backup_repository_test sim
  SOURCES care_test.cc crash_test.cc opening_test.cc repair_test.cc rig.cc
  LINK maintenance)
