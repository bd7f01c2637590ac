# rocks: the environment that every RocksDB instance of the process runs in.
gabion_component(rocks LINK common ${gabion_rocksdb})
