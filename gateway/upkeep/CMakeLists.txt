# upkeep: what the cluster does to buckets by itself, as their configuration says.
gabion_protobuf(gateway_upkeep_records SOURCES lifecycle.proto notifications.proto version_feed.proto replication.proto)

gabion_component(gateway_upkeep LINK common gateway_data gateway_objects_records gateway_upkeep_records metadata_records Boost::json)
