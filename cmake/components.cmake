# How folders become libraries.

# Sets `out` to the translation units that compile the given sources. With GABION_UNITY these are generated files that each
# include up to GABION_UNITY_FILES sources. They name them relative to the root, unlike CMake's own unity files, so that the compiler cache
# hits from any checkout.
function(gabion_translation_units out name)
  if(NOT GABION_UNITY)
    set(${out} ${ARGN} PARENT_SCOPE)
    return()
  endif()
  list(LENGTH ARGN count)
  math(EXPR batches "(${count} + ${GABION_UNITY_FILES} - 1) / ${GABION_UNITY_FILES}")
  set(units "")
  set(position 0)
  foreach(source ${ARGN})
    math(EXPR batch "${position} * ${batches} / ${count}")
    math(EXPR position "${position} + 1")
    file(REAL_PATH ${source} source)
    file(RELATIVE_PATH source ${gabion_root} ${source})
    string(APPEND text_${batch} "#include \"${source}\"\n")
    set(unit ${CMAKE_CURRENT_BINARY_DIR}/unity/${name}_${batch}.cc)
    set(batch_of_${unit} ${batch})
    list(APPEND units ${unit})
  endforeach()
  list(REMOVE_DUPLICATES units)
  foreach(unit ${units})
    file(CONFIGURE OUTPUT ${unit} CONTENT "${text_${batch_of_${unit}}}" @ONLY)
  endforeach()
  set(${out} ${units} PARENT_SCOPE)
endfunction()

# A static library of all .cc files in FOLDERS (default: this folder). ALONE names files that need compiler options of their own.
# tests/unit/tidy/layers.py decides what a folder may include.
#
# Sources that call planted() are compiled a second time, with GABION_PLANTED_BUGS, into the object library NAME_planted. A test
# that links it gets these objects in place of those in the archive.
function(gabion_component name)
  cmake_parse_arguments(ARG "" "" "FOLDERS;ALONE;LINK" ${ARGN})
  if(NOT ARG_FOLDERS)
    set(ARG_FOLDERS .)
  endif()
  set(units ${ARG_ALONE})
  set(with_bugs "")
  foreach(folder ${ARG_FOLDERS})
    file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/*.cc)
    set(plain "")
    foreach(source ${sources})
      file(STRINGS ${source} plants REGEX "^#include \"common/planted_bugs.h\"" LIMIT_COUNT 1)
      if(plants)
        list(APPEND with_bugs ${source})
      elseif(NOT source IN_LIST ARG_ALONE)
        list(APPEND plain ${source})
      endif()
    endforeach()
    string(MAKE_C_IDENTIFIER ${name}_${folder} prefix)
    gabion_translation_units(folder_units ${prefix} ${plain})
    list(APPEND units ${folder_units})
  endforeach()
  gabion_translation_units(with_bugs ${name}_with_bugs ${with_bugs})
  add_library(${name} STATIC ${units} ${with_bugs})
  target_include_directories(${name} PUBLIC ${PROJECT_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${ARG_LINK})
  gabion_use_pch(${name})
  if(with_bugs AND GABION_TESTS)
    add_library(${name}_planted OBJECT EXCLUDE_FROM_ALL ${with_bugs})
    target_compile_definitions(${name}_planted PUBLIC GABION_PLANTED_BUGS)
    target_link_libraries(${name}_planted PUBLIC ${name})
    gabion_use_pch(${name}_planted)
  endif()
endfunction()

add_custom_target(generated_headers)  # all that clang-tidy needs of a build

# A static library of what protoc makes of .proto files in this folder; "folder/x.pb.h" includes it. IMPORTS: those of other
# folders that they import, from the root; LINK: the libraries of these, which bring protobuf along.
function(gabion_protobuf name)
  cmake_parse_arguments(ARG "" "" "SOURCES;IMPORTS;LINK" ${ARGN})
  set(generated ${CMAKE_BINARY_DIR}/generated)
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(protos "")
  set(outputs "")
  foreach(source ${ARG_SOURCES})
    cmake_path(REMOVE_EXTENSION source OUTPUT_VARIABLE stem)
    list(APPEND protos ${folder}/${source})
    list(APPEND outputs ${generated}/${folder}/${stem}.pb.cc ${generated}/${folder}/${stem}.pb.h)
  endforeach()
  set(inputs ${protos} ${ARG_IMPORTS})
  list(TRANSFORM inputs PREPEND ${PROJECT_SOURCE_DIR}/)
  add_custom_command(
    OUTPUT ${outputs}
    COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
    COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} ${protos}
    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
    DEPENDS ${inputs} VERBATIM)
  # Only this target runs protoc, so that no two targets do it at once.
  add_custom_target(${name}_headers DEPENDS ${outputs})
  add_dependencies(generated_headers ${name}_headers)
  add_library(${name} STATIC ${outputs})
  add_dependencies(${name} ${name}_headers)
  if(ARG_LINK)
    target_link_libraries(${name} PUBLIC ${ARG_LINK})
  else()
    target_include_directories(${name} SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
    target_link_libraries(${name} PUBLIC protobuf::libprotobuf-lite)
  endif()
  target_compile_options(${name} PRIVATE -w)
endfunction()

# There are two precompiled headers: that of common, and a larger one for all code that may include the metadata's interface.
function(gabion_use_pch name)
  if(NOT GABION_PCH OR name STREQUAL "common")
    return()
  endif()
  file(RELATIVE_PATH folder ${PROJECT_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  if(folder MATCHES "^(metadata|gateway|maintenance|server|tests)" AND NOT folder MATCHES "^gateway/(audit|billing|http|policy)$")
    target_precompile_headers(${name} REUSE_FROM metadata_pch)
  else()
    target_precompile_headers(${name} REUSE_FROM common)
  endif()
endfunction()
