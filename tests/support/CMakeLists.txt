# support: the simulated world and what tests share.
add_library(test_support STATIC linear.cc loopback.cc memory_kv.cc sim.cc sim_network.cc)
target_link_libraries(test_support PUBLIC common rpc metadata_records)
gabion_test_code(test_support)

# The checker of histories as a program, for the scripts that drive real processes.
add_executable(linear_check linear_check.cc)
target_link_libraries(linear_check PRIVATE test_support)
gabion_test_code(linear_check)
add_dependencies(script_tests linear_check)
