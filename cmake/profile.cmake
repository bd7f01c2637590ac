# The two passes of a profile-guided build; tools/build-optimised runs them.
set(GABION_PROFILE "" CACHE STRING "generate: count into profile/ of the build folder; use: optimise by those counts, and at link time")

if(GABION_PROFILE STREQUAL "generate")
  set(profile_options -fprofile-generate=${CMAKE_BINARY_DIR}/profile)
  add_link_options(${profile_options})
elseif(GABION_PROFILE STREQUAL "use")
  # By default, code that the training did not run is optimised for size. Rebuilds and backups must not get slower for that.
  # A function whose counts do not match, because the linker kept another unit's copy of it, is optimised as usual.
  set(profile_options -fprofile-use=${CMAKE_BINARY_DIR}/profile/merged.profdata -flto=thin -mllvm=-pgso=false -Wno-backend-plugin)
  add_link_options(-flto=thin LINKER:-mllvm=-pgso=false LINKER:-z,keep-text-section-prefix LINKER:--thinlto-jobs=all)
elseif(GABION_PROFILE)
  message(FATAL_ERROR "GABION_PROFILE is generate or use, not ${GABION_PROFILE}")
endif()
add_compile_options(${profile_options})
