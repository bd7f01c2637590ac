# Builds that count what runs, into profile/ of the build folder, or that use such counts.
set(GABION_PROFILE "" CACHE STRING "generate and use: the two passes of tools/build-optimised; coverage: for tools/coverage")

if(GABION_PROFILE STREQUAL "generate")
  set(profile_options -fprofile-generate=${CMAKE_BINARY_DIR}/profile)
  add_link_options(${profile_options})
elseif(GABION_PROFILE STREQUAL "use")
  # By default, code that the training did not run is optimised for size. Rebuilds and backups must not get slower for that.
  # A function whose counts do not match, because the linker kept another unit's copy of it, is optimised as usual.
  set(profile_options -fprofile-use=${CMAKE_BINARY_DIR}/profile/merged.profdata -flto=thin -mllvm=-pgso=false -Wno-backend-plugin)
  add_link_options(-flto=thin LINKER:-mllvm=-pgso=false LINKER:-z,keep-text-section-prefix LINKER:--thinlto-jobs=all)
elseif(GABION_PROFILE STREQUAL "coverage")
  # %c maps the counters to the file, so a process that is killed has counted too. %m gives each program one file.
  set(profile_options -fprofile-instr-generate=${CMAKE_BINARY_DIR}/profile/%m%c.profraw -fcoverage-mapping
    -mllvm=-runtime-counter-relocation)
  add_link_options(-fprofile-instr-generate)
elseif(GABION_PROFILE)
  message(FATAL_ERROR "GABION_PROFILE is generate, use or coverage, not ${GABION_PROFILE}")
endif()
add_compile_options(${profile_options})
