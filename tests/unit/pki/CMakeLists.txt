gabion_test(pki_test unit
  SOURCES authority_test.cc join_token_test.cc mutation_test.cc server_certificate_test.cc ${PROJECT_SOURCE_DIR}/tests/fuzz/rpc/fuzz_join_token.cc
  LINK net)
