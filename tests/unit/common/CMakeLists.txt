gabion_test(unit_common unit
  SOURCES async_test.cc backoff_test.cc crc_test.cc crypto_test.cc device_line_test.cc disk_test.cc encoding_test.cc
    error_test.cc expected_test.cc periodic_test.cc task_test.cc
    master_keys_test.cc metrics_test.cc rng_test.cc sim_disk_test.cc text_test.cc time_judge_test.cc typed_test.cc
  LINK common)
