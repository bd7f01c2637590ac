# serve: the composition root of a node.
gabion_protobuf(serve_records SOURCES serve.proto IMPORTS metadata/records.proto LINK metadata_records)

gabion_component(serve
  SOURCES acme/client.cc acme/renewal.cc acme/signature.cc acme/transport.cc addresses.cc admin_handler.cc
  authority_change.cc authorization_file.cc certificates.cc cluster_duties.cc cluster_layout.cc cluster_port.cc
  cluster_setup.cc config.cc drives.cc enrolment.cc event_targets.cc joining.cc leader_spread.cc local_drives.cc
  membership.cc metadata_members.cc node.cc node_audit.cc node_events.cc node_metadata.cc node_reports.cc process_metrics.cc
  redirect.cc secrets.cc storage.cc storage_operations.cc threads.cc trace_eraser.cc audit_key.cc environment.cc
  guarded_key.cc http_options.cc kept_text.cc master_key.cc master_key_history.cc master_key_rotation.cc sealed.cc
  storage_keys.cc vault.cc
  LINK common net rpc pki ring erasure chunkserver metadata metadata_cluster metadata_remote gateway_audit gateway_console gateway_http
    gateway_data gateway_iam_api gateway_reports gateway_s3 gateway_upkeep serve_admin serve_records Boost::json
    tomlplusplus::tomlplusplus)
target_compile_definitions(serve PRIVATE GABION_VERSION="${PROJECT_VERSION}")

# serve_admin: the admin API over the narrow face of a cluster that an operator needs.
gabion_component(serve_admin
  SOURCES accounts_api.cc accounts_json.cc admin_api.cc admin_front.cc admin_json.cc admin_rpc.cc administration.cc
  class_views.cc cluster_api.cc
  cluster_control.cc cluster_health.cc cluster_ranges.cc group_views.cc json_texts.cc layout_change.cc limits_json.cc node_report.cc
  range_json.cc usage_api.cc view_of_state.cc lifecycle_json.cc keys_api.cc receipts.cc
  LINK common gateway_data gateway_upkeep pki rpc ring metadata_cluster metadata_records gateway_audit gateway_http
  gateway_iam gateway_limits gateway_s3 gateway_usage Boost::json)
