# moves: moves of files and folders from one disk to another.
gabion_protobuf(gateway_moves_records SOURCES moves.proto)

gabion_component(gateway_moves COLD LINK common gateway_moves_records gateway_files gateway_objects gateway_usage)
