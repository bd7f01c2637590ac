# What the quickstart's build optimises. Without GABION_HOT_ONLY, all files have the same options.

# Beside the files of the profile: code whose use depends on the processor, the drives or the options of a request, the load
# generator, and the sync engine, which its simulations run.
set(gabion_hot_folders "^(chunkserver|client/s3|client/sync/engine|common|erasure|gateway/(aws|data|http|policy)|ring|tools/bench)/")

set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/hot-files.txt)
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/hot-files.txt gabion_hot_files REGEX "^[^#]")
foreach(name ${gabion_hot_files})
  if(NOT EXISTS ${PROJECT_SOURCE_DIR}/${name})
    message(FATAL_ERROR "${name} does not exist: remove it from cmake/hot-files.txt, or give its new path.")
  endif()
endforeach()
list(TRANSFORM gabion_hot_files REPLACE "\\.proto$" .pb.cc)

function(gabion_is_optimised out source)
  gabion_include_name(name ${source})
  if(NOT GABION_HOT_ONLY OR name MATCHES ${gabion_hot_folders} OR name IN_LIST gabion_hot_files)
    set(${out} TRUE PARENT_SCOPE)
  else()
    set(${out} FALSE PARENT_SCOPE)
  endif()
endfunction()

function(gabion_cold_target name)
  if(GABION_HOT_ONLY)
    set_target_properties(${name} PROPERTIES GABION_COLD TRUE)
    target_compile_options(${name} PRIVATE -O0)
  endif()
endfunction()

# A cold copy of an inline function is used only where there is no other.
function(gabion_link_optimised_first program)
  if(GABION_HOT_ONLY)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    gabion_link_first(${program} ${libraries})
  endif()
endfunction()
