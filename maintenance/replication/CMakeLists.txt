# replication: sends the versions of buckets to remotes.
gabion_protobuf(replication_records SOURCES progress.proto)

gabion_component(replication LINK common client_s3 gateway_objects gateway_upkeep job_runner maintenance remotes replication_records)
