# repository: the backup repository's format, its targets, and what reads, writes, verifies and prunes it. It knows no cluster.
gabion_protobuf(backup_repository_records SOURCES repository.proto IMPORTS metadata/records.proto LINK metadata_records)

gabion_component(backup_repository LINK common backup_repository_records client_s3 zstd_frame)
