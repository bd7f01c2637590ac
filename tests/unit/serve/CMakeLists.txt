gabion_test(unit_serve unit SOURCES acme_test.cc authority_change_test.cc config_test.cc devices_test.cc drives_test.cc gatekeeper_test.cc joining_test.cc
    leader_spread_test.cc master_key_history_test.cc master_key_rotation_test.cc master_key_test.cc membership_test.cc node_key_test.cc
    metadata_members_test.cc check_progress_test.cc redirect_test.cc resources_test.cc slow_drives_test.cc
    drive_choices_test.cc shared_settings_test.cc alarm_book_test.cc send_queue_test.cc
    ${PROJECT_SOURCE_DIR}/tests/fuzz/acme/fuzz_acme_client.cc
  LINK serve)
target_compile_definitions(unit_serve PRIVATE GABION_SOURCE_DIR=".")
gabion_test(unit_node unit LONG SOURCES local_node_test.cc served_port_test.cc services_test.cc timed_work_test.cc
  LINK serve)
