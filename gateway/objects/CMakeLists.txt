# objects: the rules of buckets and objects, for every dialect.
gabion_protobuf(gateway_objects_records SOURCES container.proto disk_restore.proto encryption.proto members.proto
  IMPORTS metadata/records.proto LINK metadata_records)

gabion_component(gateway_objects FOLDERS . disks rules serving
  LINK common gateway_objects_records gateway_limits gateway_usage gateway_http gateway_data gateway_aws gateway_audit
    gateway_iam gateway_policy gateway_upkeep_records metadata_records Boost::json)
