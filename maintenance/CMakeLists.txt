# maintenance: repair, rebalance, re-encoding, scrub, garbage collection and key rotation.
gabion_protobuf(maintenance_records SOURCES health.proto)

gabion_component(maintenance
  LINK common gateway_aws gateway_data gateway_objects_records gateway_upkeep maintenance_records metadata_cluster metadata_records)
add_subdirectory(jobs)
add_subdirectory(remotes)
add_subdirectory(tiering)
add_subdirectory(backup/repository)
add_subdirectory(replication)
add_subdirectory(loader)
add_subdirectory(import)
add_subdirectory(backup)
