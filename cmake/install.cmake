# What `cmake --install` installs: the program, the systemd unit, the definition of its user and the configuration file.
# tools/package puts the same files into the Debian package.
include(GNUInstallDirs)

install(TARGETS gabion RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR})
install(FILES conf/debian/gabion.sysusers DESTINATION lib/sysusers.d RENAME gabion.conf)
install(FILES LICENSE README.md DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DOCDIR})
install(FILES conf/gabion.toml DESTINATION ${CMAKE_INSTALL_DOCDIR}/examples)

# The unit contains absolute paths, and --prefix is known only when installing. An existing configuration file is kept.
install(CODE "
  set(conf \"${PROJECT_SOURCE_DIR}/conf\")
  set(staged \"${PROJECT_BINARY_DIR}/gabion.service\")
  set(bindir \"${CMAKE_INSTALL_BINDIR}\")")
install(CODE [[
  get_filename_component(prefix "${CMAKE_INSTALL_PREFIX}/" ABSOLUTE)
  get_filename_component(bindir "${bindir}" ABSOLUTE BASE_DIR "${prefix}")
  set(etc "${prefix}/etc/gabion")
  if(prefix STREQUAL "/usr" OR prefix STREQUAL "/")
    set(etc /etc/gabion)
  endif()
  file(READ "${conf}/gabion.service" unit)
  string(REPLACE "/usr/bin/gabion" "${bindir}/gabion" unit "${unit}")
  string(REPLACE "/etc/gabion" "${etc}" unit "${unit}")
  file(WRITE "${staged}" "${unit}")
  file(INSTALL "${staged}" DESTINATION "${prefix}/lib/systemd/system")
  file(REMOVE "${staged}")
  if(EXISTS "$ENV{DESTDIR}${etc}/gabion.toml")
    message(STATUS "Keeping: $ENV{DESTDIR}${etc}/gabion.toml")
  else()
    file(INSTALL "${conf}/debian/gabion.toml" DESTINATION "${etc}")
  endif()
]])
