# upkeep: what the cluster does to buckets by itself, as their configuration says.
gabion_protobuf(gateway_upkeep_records SOURCES lifecycle.proto notifications.proto)

gabion_component(gateway_upkeep
  SOURCES bucket_walk.cc claims.cc due.cc events.cc lifecycle.cc notifier.cc transition.cc
  LINK common gateway_data gateway_upkeep_records metadata_records Boost::json)
