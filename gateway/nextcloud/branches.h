// What finds files in all disks and shares of the user's tree, where a request names no path. References must outlive the tasks.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/nextcloud/routes.h"
#include "gateway/nextcloud/user_tree.h"

namespace gabion::gateway::nextcloud {

// The home, or a mount.
struct Branch {
  // The path in the user's tree, as tree_path() has it, of a path in the disk.
  std::string tree_path_of(std::string_view path) const;

  DiskPtr disk;
  std::string name;  // in the root; empty for the home
};

// `path` has resolved to the disk.
Branch branch_of(const DiskPtr& disk, std::string_view path);
// All of them, or only the one that the path `scope` is in.
task<Outcome<std::vector<Branch>>> list_branches(const Service& service, const Request& request, std::string scope);
task<Outcome<>> open_branch(const Service& service, Request& request, const Branch& branch);

// Calls `visit` for each of list_branches(), with a call of its own that has the disk open. A branch that denies the work to the
// caller is skipped. `operation` is a literal.
using BranchVisitor = std::function<task<Outcome<>>(const objects::Call& call, const Branch& branch)>;
task<Outcome<>> for_each_branch(const Service& service, Request& request, std::string scope, std::string_view operation,
                                const BranchVisitor& visit);

struct Located {
  DiskPtr disk;
  objects::Entry entry;
};
// These open its disk in the request, and find a live file or folder that the caller may list or read. `path` is from
// tree_path(), and `id` is an oc:fileid.
task<Outcome<Located>> open_by_path(const Service& service, Request& request, std::string path);
task<Outcome<Located>> open_by_id(const Service& service, Request& request, std::string id);

}  // namespace gabion::gateway::nextcloud
