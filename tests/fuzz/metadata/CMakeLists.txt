gabion_fuzz(metadata_log_fuzz SOURCES log_fuzz.cc LINK metadata)
gabion_fuzz(metadata_command_fuzz SOURCES command_fuzz.cc LINK metadata test_support)
gabion_fuzz(raft_record_fuzz SOURCES raft_record_fuzz.cc LINK metadata)
gabion_fuzz(raft_message_fuzz SOURCES raft_message_fuzz.cc LINK metadata)
