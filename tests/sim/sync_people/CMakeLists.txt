gabion_test(sync_people_sim_test sim SOURCES people_sim_test.cc LINK sync_planted)
