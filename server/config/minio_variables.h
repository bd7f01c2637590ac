// MinIO's environment variables as Gabion's settings. Each variable is translated, named in a warning, or rejected.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "server/config/config.h"

namespace gabion::serve {

using MinioVariables = std::map<std::string, std::string>;  // with their prefix; none has an empty value

struct MinioSettings {
  std::vector<Preset> presets;
  std::map<std::string, std::string> secrets;  // variables to set, so that no secret is in a setting
  std::vector<std::string> warnings;
};

// `environment`: NAME=VALUE texts, ended by nullptr.
MinioVariables minio_variables_in(const char* const* environment);
// The same, overridden by those in MINIO_CONFIG_ENV_FILE. Blocks.
Result<MinioVariables> read_minio_variables(const char* const* environment);

// Removes a variable, and returns its value or "".
std::string take_variable(MinioVariables& variables, const std::string& name);
// Removes the variables of the root user, and returns its access key and secret key. Blocks.
Result<std::optional<std::pair<std::string, std::string>>> take_minio_root(MinioVariables& variables);
// For all that are left. invalid if one of them would have protected something. Pure.
Result<MinioSettings> translate_minio_variables(MinioVariables variables);

}  // namespace gabion::serve
