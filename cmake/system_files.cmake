# Rebuilds after a change of the system's headers, libraries or compilers. Include it before any package is looked for.
#
# Ninja compares dates, but a package's files keep the dates on which they were made. After an upgrade it would keep objects of
# the old headers, and the compiler would reject the precompiled header. So each configuration lists the system's files. If one of
# the last list has changed or is gone, a new generation begins. Its number is part of every compiler command, so ninja runs them all
# again, and ccache answers those whose headers are the same. Files that were only added begin no generation.

set(gabion_system_generation ${CMAKE_BINARY_DIR}/system-generation)  # a command that runs a generator depends on this file

block(PROPAGATE CMAKE_CXX_COMPILER_LAUNCHER)
  if(EXISTS /var/lib/dpkg/status)
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS /var/lib/dpkg/status)
  endif()

  # The time of the inode's last change cannot be set back. find lists what it can, even if a folder is missing or closed.
  set(print -type f -printf "%p %s %C@\\n")
  find_program(protoc protoc NO_CACHE)
  execute_process(COMMAND find -L ${CMAKE_CXX_COMPILER} ${protoc} ${CMAKE_CXX_IMPLICIT_INCLUDE_DIRECTORIES} ${print}
    OUTPUT_VARIABLE headers ERROR_QUIET)
  execute_process(COMMAND find -L ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} -maxdepth 1 ( -name *.a -o -name *.so ) ${print}
    OUTPUT_VARIABLE libraries ERROR_QUIET)
  if(NOT headers OR NOT libraries)
    message(FATAL_ERROR "The system's headers and libraries cannot be listed: GNU find is needed.")
  endif()
  set(listing ${CMAKE_BINARY_DIR}/system-files)
  file(WRITE ${listing}.new "${headers}${libraries}")

  set(generation 0)
  if(EXISTS ${listing} AND EXISTS ${gabion_system_generation})
    file(STRINGS ${gabion_system_generation} generation)
    execute_process(COMMAND awk "NR == FNR { now[$0]; next } !($0 in now) { printf \"%s\", $1; exit }" ${listing}.new ${listing}
      OUTPUT_VARIABLE changed COMMAND_ERROR_IS_FATAL ANY)
    if(changed)
      message(NOTICE "${changed} has changed since the last build: what depends on the system's files is built again.")
      math(EXPR generation "${generation} + 1")
      get_directory_property(results CACHE_VARIABLES)
      list(FILTER results INCLUDE REGEX "_FOUND$")  # pkg-config is asked again
      foreach(result ${results})
        unset(${result} CACHE)
      endforeach()
    endif()
  endif()
  file(CONFIGURE OUTPUT ${gabion_system_generation} CONTENT "${generation}\n")
  file(RENAME ${listing}.new ${listing})
  list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env GABION_SYSTEM_GENERATION=${generation})
endblock()
