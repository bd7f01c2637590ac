# remotes: the S3 servers that operators have named, and the owner and the probe of each place outside the cluster.
gabion_protobuf(remotes_records SOURCES place.proto remote.proto)

gabion_component(remotes COLD LINK common client_s3 maintenance remotes_records)
