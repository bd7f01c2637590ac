# favorites: the files and folders that each user has marked on a disk.
gabion_protobuf(gateway_favorites_records SOURCES favorites.proto)

gabion_component(gateway_favorites COLD LINK common gateway_favorites_records gateway_iam gateway_usage)
