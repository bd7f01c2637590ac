set(GABION_UNITY_FILES 12)  # in larger units, the names of these files collide
gabion_test(metadata_test unit
  SOURCES adoption_test.cc ballast_test.cc begun_entry_test.cc buckets_test.cc cluster_metadata_test.cc contract_test.cc
    changes_test.cc contract_swift_test.cc contract_uploads_test.cc
    kv_test.cc listing_test.cc local_metadata_test.cc local_split_test.cc log_record_test.cc
    ranges_test.cc records_test.cc references_test.cc remembered_test.cc renaming_test.cc replace_test.cc
    split_property_test.cc state_transfer_test.cc usage_test.cc versions_test.cc
  LINK metadata)
gabion_test(aging_test unit LONG SOURCES level_test.cc rocks_defects_test.cc table_descriptors_test.cc tombstones_test.cc
            write_buffer_test.cc LINK metadata)
gabion_test(wrapped_keys_test unit LONG SOURCES key_fences_test.cc wrapped_keys_test.cc LINK metadata)
gabion_test(tree_test unit SOURCES imported_test.cc tree_test.cc LINK metadata)
