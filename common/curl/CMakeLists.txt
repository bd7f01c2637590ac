# curl: outgoing HTTP. libcurl is loaded at run time (library.h), so only its headers are needed here.
find_package(CURL 7.88 REQUIRED)
gabion_component(curl_transport LINK net ${CMAKE_DL_LIBS})
target_include_directories(curl_transport SYSTEM PRIVATE ${CURL_INCLUDE_DIRS})
