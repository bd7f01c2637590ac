# zstd: single zstd frames in memory.
gabion_component(zstd_frame LINK common PkgConfig::libzstd)
