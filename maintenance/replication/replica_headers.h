// The headers and bodies with which a target gets the attributes of a version. Pure.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/s3/client.h"
#include "gateway/objects/stamp.h"
#include "maintenance/replication/rules.h"

namespace gabion::replication {

using gateway::objects::Stamp;
using gateway::objects::stamp_in;

// invalid if HTTP cannot carry one of them.
Result<s3client::Fields> replica_headers(const metadata::Version& version, const Rule& rule, const Stamp& stamp, WallMicros now);
// Those with which the target checks the bytes of a single PUT.
s3client::Fields digest_headers(const metadata::Version& version);

// Whether the replica with this answer to a HEAD has the content type and metadata that replica_headers() gave.
bool has_metadata(const s3client::Answer& head, const s3client::Fields& wanted);
// Whether the answer to a HEAD is of an object that a client of the target wrote after the version.
bool is_later_write(const s3client::Answer& head, const metadata::Version& version, const Stamp& stamp);

// The requests that give a replica, of which `head` tells, the tags and the lock of `version`. A retention is never weakened.
std::vector<s3client::Request> attribute_requests(const s3client::ObjectName& replica, const s3client::Answer& head,
                                                  const metadata::Version& version, bool tags_changed, WallMicros now);

}  // namespace gabion::replication
