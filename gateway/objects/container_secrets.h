// What binds a sealed secret of a Swift container (Container.secrets) to its place. Part of the format.
#pragma once

#include <string>
#include <string_view>

#include "gateway/objects/names.h"

namespace gabion::gateway::objects {

// `record` is the name of the bucket's record.
inline std::string container_secret_purpose(std::string_view record, std::string_view name) {
  return std::string("swift/").append(name_in_tenant(record)).append("/").append(name);
}

}  // namespace gabion::gateway::objects
