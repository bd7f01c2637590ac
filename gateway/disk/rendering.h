// Nodes, digests and errors as the disk API shows them. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/disk/request.h"

namespace gabion::gateway::disk {

json::object node_json(const OpaqueIds& ids, const metadata::NodeState& state);
json::object entry_json(const OpaqueIds& ids, const objects::Entry& entry);
// What a write has made: its node and revision.
json::object written_json(const OpaqueIds& ids, const metadata::Version& version);
json::object error_json(const Failure& failure);
// The result of one item of a batch.
json::object failed_item_json(const Failure& failure);
// Adds `next` unless the page is the last.
void set_next(const objects::EntryPage& page, json::object& body);

// The raw digest of "HEX" or "HEX-PARTS".
Outcome<std::string> read_digest(std::string_view text);

}  // namespace gabion::gateway::disk
