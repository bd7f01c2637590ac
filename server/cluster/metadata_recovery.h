// `gabion recover-metadata`: makes a stopped node the only member of every metadata group, when the other members are lost for
// good. See docs/operate/recover-from-failures.md.
#pragma once

#include <string>
#include <vector>

#include "common/result.h"
#include "server/config/config.h"

namespace gabion::serve {

// `lost` are node names such as "n2". Without `confirmed` nothing changes. Returns the report for the operator. Blocks.
Result<std::string> recover_metadata(const Config& config, const std::vector<std::string>& lost, bool confirmed);

}  // namespace gabion::serve
