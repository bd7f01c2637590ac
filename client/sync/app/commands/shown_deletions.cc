#include "client/sync/app/commands/shown_deletions.h"

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <tuple>

#include "client/sync/app/control.h"
#include "client/sync/app/display.h"
#include "client/sync/platform/system.h"
#include "common/bytes.h"

namespace gabion::sync::app {
namespace {

constexpr std::array kHeldLists = {"held_on_server", "held_locally"};

std::string shown_file(const Profile& profile) { return profile.state_directory() + "/shown-deletions"; }
std::string shown_name(const boost::json::value& folder, const char* list) { return text_of(folder, "path") + " " + list; }

boost::json::object read_shown(const Profile& profile) {
  const Result<std::string> text = read_whole_file(shown_file(profile), MiB, shown_file(profile));
  return parse_message(text ? *text : std::string()).value_or(boost::json::object());
}

// A full drive must not keep the user from reading the status.
void write_shown(const Profile& profile, const boost::json::object& counts) {
  if (counts != read_shown(profile)) std::ignore = replace_whole_file(shown_file(profile), boost::json::serialize(counts));
}

}  // namespace

void note_shown_deletions(const Profile& profile, const boost::json::object& status) {
  boost::json::object counts;
  for (const boost::json::value& folder : status.at("folders").as_array()) {
    for (const char* list : kHeldLists) {
      if (const std::uint64_t count = number_of(folder.at(list), "count"); count != 0) counts[shown_name(folder, list)] = count;
    }
  }
  write_shown(profile, counts);
}

void forget_shown_deletions(const Profile& profile) { write_shown(profile, {}); }

bool has_unseen_deletions(const Profile& profile, const boost::json::value& folder) {
  const boost::json::object shown = read_shown(profile);
  return !shown.empty() && std::ranges::any_of(kHeldLists, [&](const char* list) {
    const boost::json::value* const count = shown.if_contains(shown_name(folder, list));
    const std::int64_t seen = count != nullptr && count->is_int64() ? count->get_int64() : 0;
    return number_of(folder.at(list), "count") > static_cast<std::uint64_t>(seen);
  });
}

}  // namespace gabion::sync::app
