// The state of a folder as `status --json` has it. docs/guide/sync.md lists the members. Plain data and pure functions.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <string>
#include <vector>

#include "client/sync/app/settings.h"
#include "client/sync/engine/status.h"

namespace gabion::sync::app {

struct Report {
  Status status;
  std::vector<Event> recent;
  std::size_t polled_folders = 0;
  bool lost_database = false;  // in this run
};

// The most urgent first.
enum class State { stopped, held, failed, scanning, syncing, paused, off, idle, empty };

std::string_view name_of(State state);
State state_of(const Report& report, bool is_paused, bool is_running);

boost::json::object folder_json(const FolderSettings& folder, const Report& report, State state);
boost::json::array events_json(const std::vector<Event>& events);

}  // namespace gabion::sync::app
