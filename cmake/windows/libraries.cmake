# The libraries of the client for Windows. tools/package-windows unpacks Debian's source packages into `sources`.
set(sources ${CMAKE_BINARY_DIR}/sources)

# Only these are taken from /usr/include, whose other headers are for Linux.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/include)
foreach(folder boost fmt toml++ CLI)
  file(CREATE_LINK /usr/include/${folder} ${CMAKE_BINARY_DIR}/include/${folder} SYMBOLIC)
endforeach()

# Without a generated configuration, libcurl uses its own lib/config-win32.h.
file(GLOB_RECURSE curl_sources ${sources}/curl/lib/*.c)
add_library(curl STATIC ${curl_sources})
target_include_directories(curl SYSTEM PUBLIC ${sources}/curl/include PRIVATE ${sources}/curl/lib)
target_compile_definitions(curl PUBLIC CURL_STATICLIB PRIVATE BUILDING_LIBCURL HTTP_ONLY USE_SCHANNEL USE_WINDOWS_SSPI USE_IPV6
  CURL_DISABLE_LDAP CURL_DISABLE_COOKIES CURL_DISABLE_ALTSVC CURL_DISABLE_HSTS CURL_DISABLE_NETRC CURL_DISABLE_DOH)
target_precompile_headers(curl PRIVATE ${sources}/curl/lib/curl_setup.h)
target_link_libraries(curl PUBLIC ws2_32 crypt32 bcrypt secur32 iphlpapi)

add_library(sqlite STATIC ${sources}/sqlite3/sqlite3.c)
target_include_directories(sqlite SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/include)
file(CREATE_LINK ${sources}/sqlite3/sqlite3.h ${CMAKE_BINARY_DIR}/include/sqlite3.h SYMBOLIC)
target_compile_definitions(sqlite PRIVATE SQLITE_OMIT_LOAD_EXTENSION SQLITE_DEFAULT_MEMSTATUS=0 SQLITE_WIN32_NO_OVERLAPPED)

file(CONFIGURE OUTPUT boost_json.cc CONTENT "#include <boost/json/src.hpp>\n")
add_library(text_libraries STATIC ${CMAKE_BINARY_DIR}/boost_json.cc ${sources}/pugixml/src/pugixml.cpp)
target_include_directories(text_libraries SYSTEM PUBLIC ${CMAKE_BINARY_DIR}/include ${sources}/pugixml/src)
target_compile_definitions(text_libraries PUBLIC FMT_HEADER_ONLY BOOST_ALL_NO_LIB PUGIXML_NO_XPATH)

foreach(library curl sqlite text_libraries)
  target_compile_options(${library} PRIVATE -w)
endforeach()
