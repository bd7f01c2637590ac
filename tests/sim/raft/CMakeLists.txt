gabion_test(raft_sim sim
  SOURCES cluster.cc kv_state.cc life_test.cc liveness.cc lives.cc machine.cc move_test.cc mutation_test.cc nemesis.cc oracle.cc
    scenario_test.cc split_cluster.cc split_life_test.cc split_liveness.cc split_machine.cc split_merging.cc split_placement.cc
    transfer_test.cc
  LINK metadata_planted)
