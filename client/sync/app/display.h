// Shows people what `status --json` has. For one thread.
#pragma once

#include <boost/json/object.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"

namespace gabion::sync::app {

std::string text_of(const boost::json::value& object, std::string_view member);
std::uint64_t number_of(const boost::json::value& object, std::string_view member);
// The member "time", in the user's time zone.
std::string time_of(const boost::json::value& object);

// Whether a folder, of those in the status, is scanning or syncing.
bool is_busy(const boost::json::object& status);
// "12 items, 1.5 GiB left; up 3.0 MiB/s; about 8m".
std::string progress_text(const boost::json::value& progress);
// The folder's warnings and lists, indented. Each list shows at most `limit` paths, and one of deletions only a few.
std::vector<std::string> detail_lines(const boost::json::value& folder, std::size_t limit);
std::string event_text(const boost::json::value& event);

// The output of `run`. A terminal gets one line of progress that is rewritten, and anything else a line every few seconds.
class RunDisplay {
 public:
  explicit RunDisplay(const Clock& clock);
  ~RunDisplay() { clear(); }
  RunDisplay(const RunDisplay&) = delete;
  RunDisplay& operator=(const RunDisplay&) = delete;

  void show_progress(const boost::json::object& status);
  // Prints what was not true of a folder at the last call.
  void show_news(const boost::json::object& status);
  void clear();

 private:
  const Clock& clock_;
  const bool is_terminal_;
  bool was_busy_ = false;
  bool has_progress_line_ = false;
  TimePoint printed_at_;
  std::map<std::string, std::set<std::string>> shown_;  // by folder
};

}  // namespace gabion::sync::app
