# metadata: the replicated state machine over RocksDB and its log. The gateway includes metadata.h and records.pb.h only.
gabion_protobuf(metadata_records
  SOURCES records.proto block_index.proto sharing.proto tiering.proto tree.proto version_log.proto remote/rpc.proto)

if(GABION_PCH)
  file(CONFIGURE OUTPUT pch.cc CONTENT "")
  foreach(name metadata_pch cold_pch)
    add_library(${name} OBJECT EXCLUDE_FROM_ALL ${CMAKE_CURRENT_BINARY_DIR}/pch.cc)
    target_link_libraries(${name} PRIVATE common metadata_records)
    target_precompile_headers(${name} PRIVATE <metadata/pch.h>)
  endforeach()
  target_compile_options(cold_pch PRIVATE -O0)
  set_target_properties(cold_pch PROPERTIES GABION_COLD TRUE)
endif()

gabion_component(metadata FOLDERS local log raft state store
                 LINK common ring rocks metadata_records ${gabion_rocksdb} PkgConfig::raft PkgConfig::utf8proc)

# Metadata by RPC: the replicas on other nodes, routing to the leader, and this node's answers.
gabion_component(metadata_remote FOLDERS remote LINK common metadata_cluster metadata_records)

add_subdirectory(cluster)
