// Where a write of the disk API goes and on what condition, as its JSON says it. References must outlive the tasks.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "gateway/disk/request.h"

namespace gabion::gateway::disk {

// A name in a folder, or without a folder a path.
struct Place {
  Place() = default;

  std::optional<std::string> parent;
  std::string name;
};

// From "parent" and "name", or "path". The name itself is checked by resolve(), as it is the user's and not the program's.
Outcome<Place> read_place(const Fields& fields);
// The path, without a final slash. A write to it must have `parent` as its if_parent.
task<Outcome<std::string>> resolve(const objects::Layer& layer, const objects::Call& call, const Place& place);

// Absent for "*".
Outcome<std::optional<std::uint64_t>> read_revision(const OpaqueIds& ids, std::string_view name, std::string_view text);
// Sets the condition of a write from its "if_revision": without one, the name must be free.
Outcome<> set_write_condition(const OpaqueIds& ids, const std::optional<std::string>& if_revision,
                              objects::WriteOptions& options);
void set_named_key(const std::string& key, objects::WriteOptions& options);
// From "node", "if_revision", "mtime_ns", "mode", "content_type" and "kms_key".
Outcome<objects::WriteOptions> read_write(const OpaqueIds& ids, const Fields& fields, const Place& place);
// From "node", which the root cannot be. Empty if it is absent and not `required`.
Outcome<std::string> read_own_node(const Fields& fields, bool required);

}  // namespace gabion::gateway::disk
