# tiering: storage classes on other S3 servers.
gabion_protobuf(tiering_records SOURCES status.proto)
gabion_component(tiering COLD LINK common client_s3 gateway_usage maintenance remotes tiering_records)
