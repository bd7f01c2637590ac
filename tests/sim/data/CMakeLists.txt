gabion_test(data_sim_test sim SOURCES data_simulation.cc data_sim_test.cc LINK gateway_planted maintenance_planted)
