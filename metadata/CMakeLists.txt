# metadata: the replicated state machine over RocksDB and its log, its RPC, and the cluster's layout.
gabion_precompile(metadata records)
gabion_component(metadata LINK erasure net records ring rocks PkgConfig::raft PkgConfig::utf8proc)
