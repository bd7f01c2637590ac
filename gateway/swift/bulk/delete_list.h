// The body of a bulk deletion: one percent-encoded CONTAINER or CONTAINER/OBJECT per line. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace gabion::gateway::swift::front {

inline constexpr std::size_t kDeleteLineMax = 3 * (256 + 1024 + 2) + 2;

struct Deletion {
  std::string name;               // decoded, as the client wrote it
  std::string container, object;  // the container is empty if the line has only slashes
};

// The lines that are not blank, as views of `body`. too_large: more than kDeletesMax. invalid: one is too long.
Result<std::vector<std::string_view>> split_delete_list(std::string_view body);
Deletion parse_deletion(std::string_view line);

}  // namespace gabion::gateway::swift::front
