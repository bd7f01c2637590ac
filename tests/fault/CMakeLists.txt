# fault: what breaks, and what must hold nevertheless. Tools with a test of their own against a correct and a flawed
# stand-in, and scenarios against the real binary.
function(gabion_fault name)
  gabion_script_test(fault.${name} fault ${CMAKE_CURRENT_SOURCE_DIR}/${name}.py)
endfunction()

# The tools catch what they are there to catch.
gabion_fault(harness_selftest)
gabion_fault(cluster_harness_selftest)
gabion_fault(lossyfs_selftest)
gabion_fault(blocklog_selftest)
gabion_fault(tracer_selftest)

# Crashes.
gabion_fault(kill_rounds)
gabion_fault(backup_kills)
gabion_fault(backup_outage)
gabion_fault(power_cuts)
gabion_fault(usage_power_cuts)
gabion_fault(shared_power_cuts)
gabion_fault(block_states)
gabion_fault(syscall_sweep)

# Disks that lie, fail, fill up or are gone.
gabion_fault(bit_flips)
gabion_fault(drive_full)
gabion_fault(restore_faults)
gabion_fault(metadata_drive_full)
gabion_fault(failed_sync)
gabion_fault(failing_drive)
gabion_fault(grown_node)
gabion_fault(hanging_drive)
gabion_fault(startup_errors)
gabion_fault(torn_tail)
gabion_fault(wiped_drives)

# Everything else.
gabion_fault(aged_store)
gabion_fault(clock_back)
gabion_fault(drain)
gabion_fault(out_of_descriptors)
gabion_fault(out_of_kernel_memory)
gabion_fault(parsed_bodies)
gabion_fault(refusals)
gabion_fault(slow_uploads)

# Clusters of real processes.
gabion_fault(cluster_faults)
gabion_fault(cluster_proxies)
gabion_fault(cluster_backup)
gabion_fault(cluster_leader_killed)
gabion_fault(cluster_lost_node)
gabion_fault(cluster_last_member)
gabion_fault(cluster_rolling_restart)
gabion_fault(cluster_elasticity)
gabion_fault(cluster_growth)
gabion_fault(cluster_narrowing)
gabion_fault(cluster_stranger)
gabion_fault(cluster_linear)
gabion_fault(cluster_changes_linear)
gabion_fault(cluster_mixed)
gabion_fault(cluster_ranges)
gabion_fault(cluster_ranges_linear)
gabion_fault(cluster_spread)
gabion_fault(cluster_spread_faults)
gabion_fault(disk_model)

# What earlier releases wrote and offered.
set(upgrade ${PROJECT_SOURCE_DIR}/tests/upgrade)
file(GLOB more_drive_sets CONFIGURE_DEPENDS ${upgrade}/*/*-node*.tar.xz)
file(GLOB drive_sets ${upgrade}/0.1.0/*.tar.xz ${upgrade}/*/one-node-killed.tar.xz ${upgrade}/*/three-nodes-stopped.tar.xz)
list(REMOVE_DUPLICATES drive_sets)
list(REMOVE_ITEM more_drive_sets ${drive_sets})
gabion_script_test(fault.recorded_drives fault ${upgrade}/recorded_drives.py ${drive_sets})
gabion_script_test(fault.recorded_drives_more fault ${upgrade}/recorded_drives.py ${more_drive_sets})
foreach(name recorded_backup recorded_sync released_interface released_sync cluster_upgrade link_upgrade)
  gabion_script_test(fault.${name} fault ${upgrade}/${name}.py)
endforeach()
gabion_script_test(fault.cluster_upgrade_0_1 fault ${upgrade}/cluster_upgrade.py 0.1.0)
set_tests_properties(fault.recorded_drives fault.recorded_drives_more fault.recorded_backup fault.recorded_sync
  PROPERTIES RESOURCE_LOCK fixed_addresses)
# The first run of these builds a release.
set_tests_properties(fault.released_sync fault.cluster_upgrade fault.cluster_upgrade_0_1 fault.link_upgrade
  PROPERTIES TIMEOUT 5400 RUN_SERIAL TRUE)

add_library(clockshift SHARED clockshift.cc)
set_target_properties(clockshift PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR})
add_dependencies(script_tests clockshift)

pkg_check_modules(fuse3 REQUIRED IMPORTED_TARGET fuse3)
foreach(tool lossyfs blockdisk)
  add_executable(${tool} ${tool}.cc)
  target_link_libraries(${tool} PRIVATE PkgConfig::fuse3)
  add_dependencies(script_tests ${tool})
endforeach()

