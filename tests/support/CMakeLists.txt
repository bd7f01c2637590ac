# support: the simulated world and what tests share.
gabion_translation_units(units test_support
  fakes/memory_kv.cc helpers/loopback.cc linearizability/linear.cc sim/sim.cc sim/sim_network.cc)
add_library(test_support STATIC ${units})
target_link_libraries(test_support PUBLIC common metadata)
gabion_test_code(test_support test_support)

# The checker of histories as a program, for the scripts that drive real processes.
add_executable(linear_check linearizability/linear_check.cc)
target_link_libraries(linear_check PRIVATE test_support)
gabion_test_code(linear_check test_support)
add_dependencies(quick_script_tools linear_check)

# The server's side of the sync client as a program, for the scripts that play its engine.
add_executable(sync_driver helpers/sync_driver.cc)
target_link_libraries(sync_driver PRIVATE test_support sync)
gabion_test_code(sync_driver test_support)
add_dependencies(script_tests sync_driver)
