# import: copies buckets from another S3 server in the background, and takes over its accounts.
gabion_protobuf(import_records SOURCES import.proto)

gabion_component(importer COLD
  LINK client_s3 common gateway_aws gateway_iam gateway_objects gateway_s3 gateway_upkeep import_records job_runner loader
    maintenance metadata_records remotes)

# What `gabion admin` reads of MinIO's IAM export.
gabion_component(minio_export COLD FOLDERS minio LINK common gateway_policy metadata_records Boost::json ZLIB::ZLIB)
