# server: the composition root of a node, its settings and its admin APIs.

# The nginx configuration of edge caches.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ../conf/nginx-edge.conf)
file(READ ../conf/nginx-edge.conf nginx_template)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/server/edges/nginx_template.h @ONLY
     CONTENT "#pragma once\ninline constexpr const char* kNginxTemplate = R\"nginx(@nginx_template@)nginx\";\n")

gabion_component(serve LINK chunkserver maintenance PkgConfig::argon2)
target_compile_definitions(serve PUBLIC GABION_VERSION="${PROJECT_VERSION}")
