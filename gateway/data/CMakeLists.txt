# data: plaintext to placed, durable shards and back. Sees only the interfaces of metadata and chunkserver.
gabion_protobuf(gateway_data_records SOURCES keys/key_records.proto)

gabion_component(gateway_data FOLDERS . keys LINK common ring erasure gateway_data_records metadata_records zstd_frame)
