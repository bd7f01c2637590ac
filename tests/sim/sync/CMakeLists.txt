gabion_test(sync_sim_test sim
  SOURCES crossing_test.cc scenario_test.cc sync_simulation.cc sync_sim_test.cc two_folders_test.cc
  LINK sync_planted)
