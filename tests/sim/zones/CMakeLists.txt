gabion_test(zones_sim_test sim SOURCES cluster_model.cc outage_count.cc zones_sim_test.cc LINK serve)
