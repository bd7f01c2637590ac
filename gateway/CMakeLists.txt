# gateway: HTTP, identities and their policies and limits, the dialects, and the data path.

# libldap and the brokers' libraries are loaded at run time; the build needs their headers.
find_path(LDAP_INCLUDE_DIR openldap.h REQUIRED)

# The disk API serves its own description.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS disk/openapi.json)
file(READ disk/openapi.json openapi)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/gateway/disk/openapi_text.h @ONLY
     CONTENT "#pragma once\ninline constexpr const char* kOpenApiText = R\"json(@openapi@)json\";\n")

gabion_component(gateway LINK metadata zstd_frame
  Boost::json BZip2::BZip2 PkgConfig::seccomp PkgConfig::xxhash pugixml::pugixml tomlplusplus::tomlplusplus ZLIB::ZLIB)
