# common: what every component needs. Each library below sees only what it links.

# Boost's sources, compiled once.
add_library(third STATIC third/asio.cc third/beast.cc)
target_link_libraries(third PUBLIC Boost::headers OpenSSL::SSL OpenSSL::Crypto Threads::Threads)
target_compile_definitions(third PUBLIC
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED)
if(GABION_JEMALLOC)
  # Asio keeps two frames of coroutines, which seldom fit the next one; jemalloc keeps many.
  target_compile_definitions(third PUBLIC BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING)
endif()
target_compile_options(third PRIVATE -w)

gabion_component(common FOLDERS . crypto disk
  ALONE crypto/gcm_ipsec_mb.cc crypto/lane_kernels.cc crypto/lane_md5_avx2.cc crypto/lane_md5_avx512.cc crypto/streams.cc
  LINK third fmt::fmt spdlog::spdlog PkgConfig::isal OpenSSL::Crypto ${CMAKE_DL_LIBS})
# OpenSSL deprecates its low-level digests in favour of EVP, which hides the state that these files are about.
set_source_files_properties(crypto/streams.cc crypto/lane_kernels.cc PROPERTIES COMPILE_OPTIONS -Wno-deprecated-declarations)
if(GABION_PCH)
  target_precompile_headers(common PRIVATE <common/pch.h>)
endif()

add_subdirectory(net)
add_subdirectory(curl)
add_subdirectory(pki)
add_subdirectory(rocks)
add_subdirectory(rpc)
add_subdirectory(zstd)
