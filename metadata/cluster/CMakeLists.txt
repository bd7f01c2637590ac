# cluster: the layout as pure functions, and who runs it: the controller at the leader and the agent on every node.
gabion_protobuf(metadata_heartbeat SOURCES heartbeat.proto)

gabion_component(metadata_cluster LINK common ring erasure metadata_records metadata_heartbeat)
