gabion_test(restore_sim_test sim SOURCES restore_sim_test.cc site.cc LINK maintenance)
