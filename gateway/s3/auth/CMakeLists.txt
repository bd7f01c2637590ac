# auth: who sent a request and whether its body is what was signed. Pure functions over a request head, and body decoders.
gabion_component(gateway_s3_auth
  SOURCES
    ../error.cc authenticate.cc body_digests.cc body_promise.cc checksum.cc chunk_chain.cc chunked.cc claimed_key.cc lane_kernels.cc
    lane_md5_avx2.cc lane_md5_avx512.cc md5_lanes.cc payload.cc signing.cc sigv2.cc sigv4.cc streams.cc trailer.cc uri.cc
  LINK common gateway_http metadata_records)

# They are built for other processors than the rest, each for its own.
set_source_files_properties(lane_md5_avx2.cc lane_md5_avx512.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
# OpenSSL deprecates its low-level digests in favour of EVP, which hides the state that these files are about.
set_source_files_properties(streams.cc lane_kernels.cc PROPERTIES COMPILE_OPTIONS -Wno-deprecated-declarations)
