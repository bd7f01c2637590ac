gabion_test(raft_test unit
  SOURCES full_log_test.cc journal_test.cc library_test.cc members_test.cc message_test.cc read_test.cc record_test.cc split_test.cc
  LINK metadata)
