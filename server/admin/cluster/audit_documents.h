// The documents of the admin API about the audit logs of the nodes: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

BOOST_DEFINE_ENUM_CLASS(AuditState, on, failing, off, unknown)

BOOST_DEFINE_ENUM_CLASS(ReceiverState, up, failing)

struct AuditReceiver {
  std::string name;
  ReceiverState state{};
  std::uint64_t unsent_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(AuditReceiver, (), (name, state, unsent_bytes))

// The optional members are present while the state is `on` or `failing`.
struct AuditLog {
  std::string node;
  AuditState state{};
  std::optional<std::string> on_failure;
  std::optional<std::uint64_t> records, lost, last;
  std::optional<std::string> public_key, checkpoint;
  std::optional<std::vector<AuditReceiver>> receivers;
};
BOOST_DESCRIBE_STRUCT(AuditLog, (), (node, state, on_failure, records, lost, last, public_key, checkpoint, receivers))

struct AuditLogList {
  std::vector<AuditLog> items;
};
BOOST_DESCRIBE_STRUCT(AuditLogList, (), (items))

struct AuditQuery {
  std::string node;
  std::optional<TimeText> since, until;
  std::optional<std::string> tenant, cursor;
};
BOOST_DESCRIBE_STRUCT(AuditQuery, (), (node, since, until, tenant, cursor))

struct AuditRecords {
  std::vector<std::string> lines;  // one JSON record each, exactly as it is signed
  std::string next;
  bool more = false;
};
BOOST_DESCRIBE_STRUCT(AuditRecords, (), (lines, next, more))

inline constexpr Operation<AuditLogList> kListAuditLogs{"GET", "audit", "ListAuditLogs", "The state of each node's audit log."};
inline constexpr Operation<AuditRecords, AuditQuery> kReadAuditLog{"POST", "audit/records", "ReadAuditLog",
                                                                   "One page of a node's audit log, oldest first."};

}  // namespace gabion::serve::doc
