// An approval covers what the user saw. So the commands remember how many held deletions they last printed for each folder.
#pragma once

#include <boost/json/object.hpp>

#include "client/sync/app/profile.h"

namespace gabion::sync::app {

// `status` is the response to Request::Command::status.
void note_shown_deletions(const Profile& profile, const boost::json::object& status);
void forget_shown_deletions(const Profile& profile);
// Whether a folder of the status holds more than were printed. False if none were, as for a user of the tray.
bool has_unseen_deletions(const Profile& profile, const boost::json::value& folder);

}  // namespace gabion::sync::app
