# support: the simulated world and what tests share.
add_library(test_support STATIC fakes/memory_kv.cc helpers/loopback.cc linearizability/linear.cc sim/sim.cc sim/sim_network.cc)
target_link_libraries(test_support PUBLIC common rpc metadata)
gabion_test_code(test_support test_support)

# The precompiled header once more, without optimisation, for the unit tests.
file(CONFIGURE OUTPUT unit_pch.cc CONTENT "")
add_library(unit_pch OBJECT ${CMAKE_CURRENT_BINARY_DIR}/unit_pch.cc)
target_link_libraries(unit_pch PRIVATE test_support)
gabion_test_code(unit_pch unit_pch)

# The checker of histories as a program, for the scripts that drive real processes.
add_executable(linear_check linearizability/linear_check.cc)
target_link_libraries(linear_check PRIVATE test_support)
gabion_test_code(linear_check test_support)
add_dependencies(script_tests linear_check)

# The server's side of the sync client as a program, for the scripts that play its engine.
add_executable(sync_driver helpers/sync_driver.cc)
target_link_libraries(sync_driver PRIVATE test_support sync_remote sync_platform)
gabion_test_code(sync_driver test_support)
add_dependencies(script_tests sync_driver)
