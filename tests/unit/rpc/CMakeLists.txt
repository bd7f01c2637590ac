gabion_test(rpc_test unit
  SOURCES
    connection_test.cc frame_test.cc hello_test.cc loopback_test.cc mutation_test.cc nodes_test.cc server_limits_test.cc
    key_renewal_test.cc trust_test.cc
    ${PROJECT_SOURCE_DIR}/tests/fuzz/rpc/fuzz_rpc_frame.cc
  LINK net)
target_compile_definitions(rpc_test PRIVATE GABION_RPC_CORPUS="tests/fuzz/rpc/corpus/fuzz_rpc_frame")
