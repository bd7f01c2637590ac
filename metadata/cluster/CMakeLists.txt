# cluster: the layout as pure functions, and who runs it: the controller at the leader and the agent on every node.
gabion_protobuf(metadata_heartbeat SOURCES heartbeat.proto)

gabion_component(metadata_cluster
  SOURCES agent.cc classes.cc clocks.cc controller.cc deletions.cc edit_state.cc fence.cc jobs.cc layout.cc narrowing.cc
    ranges.cc registry.cc
    ring_change.cc splits.cc splitter.cc
  LINK common ring erasure metadata_records metadata_heartbeat)
