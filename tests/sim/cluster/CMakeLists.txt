gabion_test(cluster_sim_test sim
  SOURCES cluster_clients.cc cluster_node.cc cluster_simulation.cc cluster_sim_test.cc control_node.cc control_traffic_test.cc
  LINK chunkserver maintenance_planted)
