// Secrets that a node is given by its environment.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "common/result.h"

namespace gabion::serve {

// The variable's value, or the content of the file that its _FILE form names.
Result<std::optional<std::string>> from_environment(const std::string& name,
                                                    const std::function<const char*(const char*)>& getenv);
// The same for a secret of one line.
Result<std::optional<std::string>> secret_from_environment(const std::string& name,
                                                           const std::function<const char*(const char*)>& getenv);

}  // namespace gabion::serve
