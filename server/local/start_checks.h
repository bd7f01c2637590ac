// How a starting node makes sure that its drives and the metadata continue from where it last saw them, before its replica takes
// part. The functions block.
#pragma once

#include "server/local/node_base.h"

namespace gabion::serve {

// denied: drives that are absent or unwritable have, or may have, newer metadata.
Result<void> check_absent_drives(NodeBase& node, const std::vector<OpenDrive>& unwritable);
// invalid: this node runs already. denied: the other nodes' metadata has gone back, or this node was put back.
Result<void> check_against_peers(NodeBase& node);
// For the operator, with what the other members answer.
std::string why_no_quorum(NodeBase& node, std::string_view of);
// As another node says.
bool was_removed(NodeBase& node);

}  // namespace gabion::serve
