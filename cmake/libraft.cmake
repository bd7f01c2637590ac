# Finds libraft as PkgConfig::raft. metadata/raft/library.h works around the defects of particular versions, and another version may
# have others. Add one to this list only after the simulations of tools/test --long have passed with it.
set(gabion_tested_raft 0.22.1)
option(GABION_UNTESTED_RAFT "Accept a version of libraft that Gabion was not tested with" OFF)

unset(raft_FOUND CACHE)  # the version that is installed now counts, not that of the first configuration
pkg_check_modules(raft IMPORTED_TARGET raft>=0.22)  # older releases lose acknowledged entries
if(NOT raft_FOUND)
  message(FATAL_ERROR "libraft ${gabion_tested_raft} is needed. Debian 12 has it in bookworm-backports: run tools/setup.")
endif()
if(NOT raft_VERSION IN_LIST gabion_tested_raft)
  set(problem "libraft ${raft_VERSION} is installed, but Gabion was tested only with ${gabion_tested_raft}, whose defects it works around.")
  if(NOT GABION_UNTESTED_RAFT)
    message(FATAL_ERROR "${problem} Install that version. To accept the risk to your metadata instead, run:\n"
      "  cmake -DGABION_UNTESTED_RAFT=ON \"${CMAKE_BINARY_DIR}\"")
  endif()
  message(WARNING "${problem}")
endif()
if(GABION_STATIC)  # so that the package installs on Debian 12 without backports
  find_library(gabion_raft libraft.a HINTS ${raft_LIBRARY_DIRS} REQUIRED)
  set_target_properties(PkgConfig::raft PROPERTIES INTERFACE_LINK_LIBRARIES ${gabion_raft})
endif()
