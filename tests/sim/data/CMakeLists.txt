gabion_test(data_sim_test sim SOURCES data_simulation.cc data_sim_test.cc LINK maintenance)
