# data: plaintext to placed, durable shards and back. Sees only the interfaces of metadata and chunkserver.
set(generated ${CMAKE_BINARY_DIR}/generated)
add_custom_command(
  OUTPUT ${generated}/gateway/data/key_records.pb.cc ${generated}/gateway/data/key_records.pb.h
  COMMAND ${CMAKE_COMMAND} -E make_directory ${generated}
  COMMAND protobuf::protoc --proto_path=${PROJECT_SOURCE_DIR} --cpp_out=${generated} gateway/data/key_records.proto
  WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
  DEPENDS key_records.proto VERBATIM)
add_library(gateway_data_records STATIC ${generated}/gateway/data/key_records.pb.cc ${generated}/gateway/data/key_records.pb.h)
target_include_directories(gateway_data_records SYSTEM PUBLIC ${generated} ${Protobuf_INCLUDE_DIRS})
target_link_libraries(gateway_data_records PUBLIC protobuf::libprotobuf-lite)
target_compile_options(gateway_data_records PRIVATE -w)

gabion_component(gateway_data
  SOURCES alarms.cc block_reader.cc block_reads.cc block_store.cc block_write.cc block_writer.cc collector.cc content_cutter.cc core.cc
    deduplicating_writer.cc destroyed_data.cc destroyer.cc encode.cc key_changes.cc key_edits.cc keys.cc known_keys.cc layout.cc memory.cc
    orphan_candidates.cc orphans.cc pace.cc placement.cc rebalance.cc reencode.cc registers.cc repair.cc
    rewrap.cc scrub.cc seal.cc shard_fetch.cc
  LINK common ring erasure gateway_data_records metadata_records)
