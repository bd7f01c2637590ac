gabion_test(cluster_sim_test sim
  SOURCES cluster_clients.cc cluster_node.cc cluster_simulation.cc cluster_sim_test.cc
  LINK chunkserver metadata metadata_remote metadata_cluster maintenance_planted rpc)
