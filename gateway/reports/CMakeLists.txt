# reports: what buckets have written about themselves into other buckets: access logs and inventories.
gabion_protobuf(gateway_reports_records SOURCES progress.proto IMPORTS gateway/s3/reports.proto LINK gateway_s3_records)

gabion_component(gateway_reports
  LINK common gateway_data gateway_reports_records gateway_s3 gateway_upkeep gateway_usage Boost::json)
