# disk: the JSON API of disks. It serves its own description.
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS openapi.json)
file(READ openapi.json openapi)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/generated/gateway/disk/openapi_text.h @ONLY
     CONTENT "#pragma once\ninline constexpr const char* kOpenApiText = R\"json(@openapi@)json\";\n")
gabion_component(gateway_disk LINK common metadata gateway_favorites gateway_moves
  gateway_files gateway_links gateway_objects gateway_usage gateway_iam_api gateway_http gateway_aws Boost::json)
