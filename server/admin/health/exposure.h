// Says in one line what a stolen drive would reveal. Pure.
#pragma once

#include <string>

#include "server/admin/cluster_view.h"

namespace gabion::serve {

// Of the node that is worst off, among those that run. Empty if none has reported.
std::string exposure_text(const ClusterView& view);

}  // namespace gabion::serve
