// The records of one node's audit log, fetched page by page as they are needed.
#pragma once

#include <optional>
#include <string>

#include "server/admin/cluster/audit_documents.h"
#include "tools/admin/commands.h"

namespace gabion::admin {

class AuditRecords {
 public:
  AuditRecords(Session& session, std::string node, const AuditChoice& choice);
  const std::string& node() const { return question_.node; }
  // The next line; nullptr at the end, and when the node could not be asked: see failure().
  const std::string* front();
  void pop() { ++at_; }
  const std::optional<Answer>& failure() const { return failure_; }

 private:
  void fetch();

  Session& session_;
  doc::AuditQuery question_;
  std::vector<std::string> lines_;
  std::size_t at_ = 0;
  bool more_ = true;
  std::optional<Answer> failure_;
};

// The nodes that have a log, or might have one: with their states and keys, as `audit status` shows them.
std::vector<doc::AuditLog> audited_nodes(doc::AuditLogList status);

}  // namespace gabion::admin
