gabion_test(routed_test unit LONG
  SOURCES collection_test.cc copies_test.cc random_test.cc routed_test.cc swift_model_test.cc table_test.cc walks_test.cc
    change_watcher_test.cc directory_cache_test.cc many_groups_test.cc version_feed_test.cc
    merge_faults_test.cc merge_scans_test.cc
    collection_links_test.cc collection_sim_test.cc moved_repairs_test.cc
  LINK maintenance_planted)
gabion_test(block_index_test unit LONG SOURCES block_index_test.cc indexed_scrub_test.cc
  LINK maintenance_planted)
gabion_test(merge_test unit SOURCES merge_test.cc LINK maintenance)
