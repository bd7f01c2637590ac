# server: the composition root of a node.
gabion_protobuf(serve_records SOURCES config/serve.proto IMPORTS metadata/records.proto LINK metadata_records)

gabion_component(serve FOLDERS . cluster LINK serve_minio serve_setup)

# serve_minio: MinIO's admin API and metrics paths, for `mc admin`.
gabion_component(serve_minio COLD FOLDERS minio LINK minio_export serve_setup OpenSSL::Crypto PkgConfig::argon2)

# serve_setup: the settings, the master key and certificates.
gabion_component(serve_setup COLD FOLDERS config keys tls tls/acme
  LINK backup backup_restore common net rpc pki ring erasure chunkserver metadata metadata_cluster metadata_remote gateway_audit gateway_console gateway_http
    gateway_brokers gateway_data gateway_disk gateway_iam_api gateway_links gateway_reports gateway_s3 gateway_swift gateway_upkeep gateway_webdav
    maintenance serve_admin serve_records Boost::json tomlplusplus::tomlplusplus)

# The nginx configuration and the records of edge caches.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ../conf/nginx-edge.conf)
file(READ ../conf/nginx-edge.conf nginx_template)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/server/edges/nginx_template.h @ONLY
     CONTENT "#pragma once\ninline constexpr const char* kNginxTemplate = R\"nginx(@nginx_template@)nginx\";\n")
gabion_protobuf(serve_edge_records SOURCES edges/edge.proto)

# serve_admin: the admin API over the narrow face of a cluster that an operator needs.
gabion_component(serve_admin COLD
  FOLDERS admin admin/accounts admin/backup admin/cluster admin/disks admin/health admin/keys admin/tiers admin/traffic edges
  LINK gateway_edge serve_edge_records tiering
  backup backup_restore common gateway_data gateway_upkeep pki rpc ring metadata_cluster metadata_records gateway_audit gateway_http
  gateway_billing gateway_disk gateway_iam gateway_iam_api gateway_limits gateway_s3 gateway_usage importer maintenance replication Boost::json)
target_compile_definitions(serve_admin PUBLIC GABION_VERSION="${PROJECT_VERSION}")
