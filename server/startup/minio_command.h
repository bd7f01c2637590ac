// `gabion server`: MinIO's command line and environment as the configuration of a node.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

struct MinioFlags {
  std::string address, console_address, certs_dir, config_dir;
  bool quiet = false, json = false;
};

// What load() needs, at the start and at each reload.
struct MinioStart {
  Flags flags;
  std::vector<Preset> presets;
  Config config;
};

// `file` and `flags` are those of `gabion serve`. Sets environment variables, so call it before any thread starts.
Result<MinioStart> prepare_minio_start(const MinioFlags& minio, const std::string& file, Flags flags);

}  // namespace gabion::serve
