# admin: `gabion admin`, a client of the public APIs of the admin port alone. One noun a file.
gabion_component(admin COLD
  LINK backup_repository metadata_records common curl_transport gateway_audit gateway_aws gateway_billing client_s3 minio_export CLI11::CLI11 Boost::json)
