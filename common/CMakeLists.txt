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

gabion_component(common
  SOURCES
    aead.cc async.cc bytes.cc calendar.cc check.cc clock.cc crc.cc device_line.cc digest.cc disk.cc drive_calls.cc
    encoding.cc gzip.cc keystream.cc log.cc master_keys.cc metrics.cc opaque_ids.cc patient_disk.cc
    result.cc rng.cc text.cc
  LINK third fmt::fmt spdlog::spdlog PkgConfig::isal OpenSSL::Crypto)
if(GABION_PCH)
  target_precompile_headers(common PRIVATE pch.h)
endif()

add_subdirectory(net)
add_subdirectory(pki)
add_subdirectory(rpc)
