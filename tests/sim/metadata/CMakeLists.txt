gabion_test(metadata_sim sim ALWAYS SOURCES clients_test.cc crash_test.cc log_history_test.cc log_test.cc scenario.cc
  sick_log_test.cc LINK metadata_planted)
