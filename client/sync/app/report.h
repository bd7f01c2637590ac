// The state of a folder as `status --json` has it. docs/guide/sync.md lists the members. Plain data and pure functions.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <vector>

#include "client/sync/app/settings.h"
#include "client/sync/engine/status.h"
#include "client/sync/mount/on_demand.h"
#include "client/sync/platform/drive_space.h"
#include "client/sync/remote/account.h"

namespace gabion::sync::app {

// How a folder's last sync ended. The engine knows failures and obstacles only while it runs.
struct LastRun {
  WallMicros ended = 0;
  std::string message;
  Problems failures;
  Problems unsyncable;
  Problems withheld;
  Problems waiting;
};

struct Report {
  Status status;
  std::vector<Event> recent;
  std::string cursor;  // of the feed
  std::size_t polled_folders = 0;
  bool lost_database = false;       // in this run
  std::optional<LastRun> last_run;  // while the folder is not being synced
  mount::Usage usage;               // of an on-demand folder
  remote::DiskInfo disk;            // see known_title()
  DriveSpace drive;                 // that the files are kept on
};

// The most urgent first.
enum class State { stopped, held, failed, scanning, syncing, paused, off, waiting, idle, empty };

std::string_view name_of(State state);
State state_of(const Report& report, bool is_paused, bool is_running);
// An idle folder may still have files that cannot be synced.
bool is_up_to_date(const Status& status, State state);
// Whether files that were replaced by older versions wait for approval, and not only deletions.
bool holds_older_versions(const Status& status);

boost::json::object folder_json(const FolderSettings& folder, const Report& report, State state);
std::string render_last_run(const Report& report, WallMicros now);
std::optional<LastRun> parse_last_run(std::string_view text);
boost::json::array events_json(const std::vector<Event>& events);

}  // namespace gabion::sync::app
