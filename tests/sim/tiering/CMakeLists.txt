gabion_test(tiering_sim sim SOURCES tiering_sim_test.cc LINK maintenance)
