# restore: configuration snapshots, restores of buckets and of the cluster, and the drill.
gabion_protobuf(backup_restore_records SOURCES job.proto snapshot.proto IMPORTS metadata/records.proto LINK metadata_records)

gabion_component(backup_restore
  LINK common backup backup_restore_records gateway_data gateway_favorites gateway_iam gateway_links gateway_objects
    gateway_upkeep gateway_usage import_records loader maintenance metadata_cluster remotes gateway_policy Boost::json)
