gabion_test(orphan_sim_test sim
  SOURCES orphan_simulation.cc orphan_sim_test.cc
  LINK chunkserver maintenance_planted)
