// How the admin API writes what an operator sees, and reads what is asked of it. Names are camelCase, enumerators lower case,
// times RFC 3339, sizes bytes. Pure.
#pragma once

#include <boost/json.hpp>
#include <string_view>

#include "common/result.h"
#include "server/admin/cluster/cluster_documents.h"
#include "server/admin/cluster/group_documents.h"

namespace gabion::serve {

boost::json::object cluster_json(const ClusterView& view);
doc::Node node_json(const ClusterView& view, const NodeView& node);
doc::Drive drive_json(const ClusterView& view, const DriveView& drive);
boost::json::object ring_json(const ClusterView& view);
boost::json::object capacity_json(const ClusterView& view, const std::vector<ClassView>& classes);
boost::json::object classes_json(const std::vector<ClassView>& classes);
boost::json::object repair_json(const ClusterView& view);
doc::Job job_json(const JobView& job);
doc::RaftGroup raft_json(const RaftGroupView& group);
boost::json::object plan_json(const Plan& plan);

// invalid, naming what is wrong.
Result<Change> change_of(const boost::json::object& request);
// The list "nodes" of a request, or else its one "node". Never empty.
Result<std::vector<NodeId>> nodes_named_in(const boost::json::object& request);
Result<NodeId> node_of(std::string_view name);         // "n3"
Result<std::uint64_t> job_of(std::string_view name);   // "J-12" or "12"

}  // namespace gabion::serve
