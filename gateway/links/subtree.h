// Reads that stay below one folder while other clients move things. A path alone cannot ensure that: between two reads, another
// folder may take the shared one's place. So whatever a path leads to is checked by node ids. References must outlive the tasks.
#pragma once

#include <string>
#include <string_view>

#include "gateway/objects/layer.h"

namespace gabion::gateway::links {

// Nothing was revealed, and the read can be repeated from its start.
inline constexpr s3::ErrorCode kMovedMeanwhile{"ServiceUnavailable", 503,
                                               "The file or folder has just changed. Please try again."};
inline constexpr int kReadAttempts = 4;

inline bool is_folder(const objects::Entry& entry) { return entry.path().empty() || entry.path().ends_with('/'); }
// The root has the name of the disk.
std::string name_of(const objects::Call& call, const objects::Entry& entry);

// What is at a path below `top`, which itself has the empty path. NoSuchKey, also for a malformed path.
task<objects::Outcome<objects::Entry>> find_below(const objects::Layer& layer, const objects::Call& call,
                                                  const objects::Entry& top, std::string relative);
// The same by its id, below the folder with the id `top`.
task<objects::Outcome<objects::Entry>> find_node_below(const objects::Layer& layer, const objects::Call& call, std::string top,
                                                       std::string node);

// The children of the folder with this id, provided that it still has this parent and path.
task<objects::Outcome<objects::EntryPage>> list_in_place(const objects::Layer& layer, const objects::Call& call, std::string node,
                                                         std::string parent, std::string path, objects::PageQuery query);
// Opens the file at `path`, provided that it is this node at this revision.
task<objects::Outcome<objects::OpenObject>> open_in_place(const objects::Layer& layer, const objects::Call& call,
                                                          std::string node, std::uint64_t revision, std::string path);

}  // namespace gabion::gateway::links
