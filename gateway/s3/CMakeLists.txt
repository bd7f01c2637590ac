# s3: the S3 dialect, one operation a file.
gabion_protobuf(gateway_s3_records SOURCES encryption.proto reports.proto)

gabion_component(gateway_s3 FOLDERS . bucket multipart object web
  LINK common gateway_s3_records gateway_upkeep gateway_limits gateway_usage gateway_http gateway_data gateway_aws
    gateway_audit gateway_iam gateway_policy metadata_records pugixml::pugixml)
