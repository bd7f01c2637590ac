gabion_test(cluster_sim_test sim
  SOURCES cluster_clients.cc cluster_liveness.cc cluster_node.cc cluster_simulation.cc cluster_sim_test.cc control_node.cc
    control_traffic_test.cc replicas.cc ../raft/liveness.cc
  LINK serve maintenance_planted)
