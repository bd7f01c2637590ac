gabion_test(routed_test unit
  SOURCES collection_test.cc copies_test.cc random_test.cc routed_test.cc swift_model_test.cc table_test.cc walks_test.cc
    change_watcher_test.cc directory_cache_test.cc many_groups_test.cc version_feed_test.cc
    merge_faults_test.cc merge_scans_test.cc merge_test.cc
    collection_links_test.cc collection_sim_test.cc moved_repairs_test.cc
  LINK gateway_limits gateway_objects gateway_usage maintenance_planted metadata metadata_remote)
gabion_test(block_index_test unit SOURCES block_index_test.cc indexed_scrub_test.cc
  LINK maintenance_planted metadata metadata_remote)
