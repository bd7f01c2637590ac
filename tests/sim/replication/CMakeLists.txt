gabion_test(replication_sim_test sim SOURCES client_test.cc stream_test.cc LINK maintenance)
