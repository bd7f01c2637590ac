# remotes: the S3 servers that operators have named.
gabion_protobuf(remotes_records SOURCES remote.proto)

gabion_component(remotes LINK common client_s3 maintenance remotes_records)
