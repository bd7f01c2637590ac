# s3: the S3 dialect, one operation a file.
gabion_protobuf(gateway_s3_records SOURCES reports.proto)

gabion_component(gateway_s3 FOLDERS . bucket multipart object web
  LINK common gateway_s3_records gateway_edge
    gateway_objects gateway_upkeep gateway_http gateway_aws gateway_iam gateway_policy pugixml::pugixml)
