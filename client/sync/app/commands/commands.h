// The commands of gabion-sync. Each prints its output, and returns its exit status or an error for the user.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/app/profile.h"

namespace gabion::sync::app {

// Scripts rely on the values.
enum class Exit { done = 0, failed = 1, usage = 2, denied = 3, not_found = 4, held = 5, running = 6, unavailable = 9 };

// Each command reads only what the command line has for it.
struct Arguments {
  std::string url;
  std::string path;
  std::vector<std::string> paths;
  std::vector<std::string> included;
  std::string user;
  std::string tenant;
  std::string name;
  std::optional<std::string> value;
  std::string access = "download";
  std::string code;
  std::string expires;
  std::string version;
  std::optional<Flow> flow;
  std::optional<std::string> cache;
  bool on_demand = false;
  bool plain = false;
  bool browser = false;
  bool create = false;
  bool dry_run = false;
  bool json = false;
  bool once = false;
};

using Command = Result<Exit>(const Profile& profile, const Arguments& arguments);

// accounts.cc
Command log_in, log_out, list_disks;
// setup.cc
Command add_folder, remove_folder, pause_folders, resume_folders, exclude_paths, include_paths, configure;
Command select_paths;
// subfolders.cc
Command list_subfolders;
// trust.cc
Command trust_server;
// on_demand.cc
Command pin_paths, unpin_paths, free_paths;
// run.cc
Command run_sync, retry_now;
// inspect.cc
Command show_status, show_conflicts, explain_path, approve_deletes, reject_deletes;
// versions.cc
Command share_path, show_history, restore_path;

}  // namespace gabion::sync::app
