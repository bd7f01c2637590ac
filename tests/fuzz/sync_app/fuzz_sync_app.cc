// Any bytes as settings, a typed value or a request to the daemon are refused or understood. Any name stays text on a terminal
// and in JSON.
#include <algorithm>
#include <boost/json/parse.hpp>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "client/sync/app/control.h"
#include "client/sync/app/report.h"
#include "client/sync/app/settings.h"
#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "common/check.h"
#include "common/encoding.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace gabion::sync::app;
  const std::string_view text(reinterpret_cast<const char*>(data), size);

  if (Settings settings, again; parse_settings(text, settings)) {
    GABION_CHECK(parse_settings(render_settings(settings), again) && again == settings, "settings survive being saved");
  }
  if (Settings settings, again; parse_keys(text, settings)) {
    GABION_CHECK(parse_keys(render_keys(settings), again) && again == settings, "keys survive being saved");
  }
  if (const auto rate = parse_rate(text)) GABION_CHECK(*rate == 0 || *rate >= kRateMin, "a limit lets something pass");
  if (const auto seconds = parse_expiry(text)) GABION_CHECK(*seconds > 0, "an expiry is in the future");
  if (const auto path = parse_relative_path(text)) GABION_CHECK(*parse_relative_path(*path) == *path, "a path is normalized");
  if (const auto request = parse_request(text)) GABION_CHECK(request->command <= Request::Command::release, "a command is known");
  if (const auto run = parse_last_run(text)) GABION_CHECK(run->message.size() < size, "a message comes from the text");

  const std::string shown = printable(text);
  GABION_CHECK(gabion::is_valid_utf8(shown) && std::ranges::none_of(shown, [](unsigned char c) { return c < ' '; }),
               "it is text");
  const boost::json::value parsed = boost::json::parse(json_text(boost::json::string(text)));
  GABION_CHECK(!gabion::is_valid_utf8(text) || parsed.as_string() == text, "JSON keeps a valid name");
  return 0;
}
