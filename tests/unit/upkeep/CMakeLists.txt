gabion_test(unit_upkeep unit LONG
  SOURCES due_test.cc expirer_test.cc follower_test.cc job_runner_test.cc lifecycle_test.cc notifier_test.cc
    record_follower_test.cc
  LINK maintenance)
