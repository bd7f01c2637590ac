// `gabion recover-metadata`: makes a stopped node the only member of each of its metadata groups whose other members are lost
// for good. See docs/operate/recover-from-failures.md.
#pragma once

#include <string>
#include <vector>

#include "common/result.h"
#include "common/task.h"
#include "server/cluster/node_key_opening.h"
#include "server/config/config.h"

namespace gabion::metadata {
class ClusterState;
class Metadata;
}  // namespace gabion::metadata

namespace gabion::serve {

// `lost` are node names such as "n2". Without `confirmed` nothing changes. Returns the report for the operator. Blocks.
Result<std::string> recover_metadata(const Config& config, const std::vector<std::string>& lost, bool confirmed,
                                     LoadMasterKeys master_keys);

class Membership;

// At each start. A recovery that did not include group 0 could not fence the lost nodes in the cluster's state; this does.
task<Result<void>> announce_recovery(metadata::Metadata& metadata, metadata::ClusterState known, Membership membership);

}  // namespace gabion::serve
