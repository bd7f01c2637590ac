// The production checklist of docs/operate/production.md, evaluated on what the leader and the nodes report. A check is `ok` only
// if everything that it depends on is known. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/buckets/unfinished_uploads.h"
#include "server/admin/cluster_view.h"
#include "server/admin/health/health_documents.h"

namespace gabion::serve {

struct SurveyedNode {
  NodeId id{};
  std::optional<doc::NodeSetup> setup;
  std::int64_t clock_offset = 0;  // microseconds by which its time is certainly ahead of the leader's; negative: behind
};

struct SurveyedBackup {
  std::string name;
  bool whole_cluster = false;
  bool first_pass_done = false;
  std::string tier_beside = {};  // a remote class on the same server
  std::string directory = {};
};

struct ClusterSurvey {
  ClusterView view;
  std::vector<SurveyedNode> nodes;                     // all of the view
  std::optional<std::vector<SurveyedBackup>> backups;  // nullopt: they could not be read
  SurveyedUploads uploads = {};
};

std::vector<std::string> checklist_names();
std::vector<doc::Check> evaluate_checklist(const ClusterSurvey& survey);

}  // namespace gabion::serve
