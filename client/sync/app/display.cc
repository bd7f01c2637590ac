#include "client/sync/app/display.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <iterator>
#include <utility>

#include "client/sync/app/terminal.h"
#include "client/sync/platform/system.h"
#include "common/bytes.h"
#include "common/span_text.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

constexpr std::size_t kPathsInNews = 10;
constexpr std::chrono::seconds kPlainInterval(5);

bool is_busy_folder(const json::value& folder) {
  const std::string state = text_of(folder, "state");
  return state == "scanning" || state == "syncing";
}

}  // namespace

std::string text_of(const json::value& object, std::string_view member) { return std::string(object.at(member).as_string()); }

std::uint64_t number_of(const json::value& object, std::string_view member) {
  return object.at(member).to_number<std::uint64_t>();
}

std::string time_of(const json::value& object) { return local_time(parse_iso_date(text_of(object, "time")).value_or(0)); }

bool is_busy(const json::object& status) { return std::ranges::any_of(status.at("folders").as_array(), is_busy_folder); }

std::string progress_text(const json::value& progress) {
  const std::uint64_t items = number_of(progress, "remaining_items");
  if (items == 0) return "Looking for changes";
  const std::uint64_t bytes = number_of(progress, "remaining_bytes"), done = number_of(progress, "done_bytes");
  std::string text = fmt::format("{}, {} left", counted(items, "item"), format_size(bytes));
  if (done > 0) text = fmt::format("{:.0f}%, {}", 100 * static_cast<double>(done) / static_cast<double>(done + bytes), text);
  for (const auto& [member, word] : {std::pair("upload_rate", "up"), std::pair("download_rate", "down")}) {
    if (const std::uint64_t rate = number_of(progress, member); rate >= KiB)
      text += fmt::format("; {} {}/s", word, format_size(rate));
  }
  if (!progress.at("seconds_left").is_null()) text += fmt::format("; about {}", span_text(number_of(progress, "seconds_left")));
  return text;
}

std::vector<std::string> detail_lines(const json::value& folder, std::size_t limit) {
  constexpr std::pair<std::string_view, std::string_view> kLists[] = {
      {"held_on_server", "Deleted or reverted here, but not yet on the server"},
      {"held_locally", "Deleted on the server or moved to another disk, but still here"},
      {"withheld", "Waiting for your decision"},
      {"failures", "Failed"},
      {"waiting", "Waiting"},
      {"unsyncable", "Cannot be synced"},
      {"conflicts", "Conflict copies"}};
  std::vector<std::string> lines;
  for (const json::value& warning : folder.at("warnings").as_array()) lines.push_back("  " + std::string(warning.as_string()));
  for (const auto& [member, title] : kLists) {
    const json::value& list = folder.at(member);
    const std::uint64_t repeated = list.as_object().contains("also_withheld") ? number_of(list, "also_withheld") : 0;
    const std::uint64_t count = number_of(list, "count") - repeated;
    if (count == 0) continue;
    lines.push_back(fmt::format("  {} ({}):", title, fmt::group_digits(count)));
    json::array first;
    for (const json::value& entry : list.at("first").as_array()) {
      if (repeated == 0 || !entry.as_object().contains("cause")) first.push_back(entry);
    }
    const std::size_t shown = std::min(member.starts_with("held") ? kPathsInNews : limit, first.size());
    for (std::size_t i = 0; i < shown; ++i) {
      const std::string path = text_of(first[i], "path"), reason = text_of(first[i], "reason");
      lines.push_back(fmt::format("    {}{}{}", path.empty() ? "." : path, reason.empty() ? "" : ": ", reason));
    }
    if (count > shown) lines.push_back(fmt::format("    and {} more", fmt::group_digits(count - shown)));
  }
  if (text_of(folder, "state") == "held") {
    lines.emplace_back("  Run \"gabion-sync approve-deletes\" to go on, or \"gabion-sync reject-deletes\" to get them back.");
  }
  return lines;
}

std::string event_text(const json::value& event) {
  static const std::map<std::string, std::string_view> kPhrases = {{"moved_remotely", "moved on the server"},
                                                                   {"moved_locally", "moved here"},
                                                                   {"deleted_remotely", "deleted on the server"},
                                                                   {"deleted_locally", "deleted here"},
                                                                   {"conflict", "conflict copy"}};
  const std::string what = text_of(event, "what"), former = text_of(event, "former_path");
  const auto phrase = kPhrases.find(what);
  return fmt::format("{}  {}: {}{}", time_of(event), phrase == kPhrases.end() ? std::string_view(what) : phrase->second,
                     former.empty() ? "" : former + " -> ", text_of(event, "path"));
}

RunDisplay::RunDisplay(const Clock& clock) : clock_(clock), is_terminal_(can_rewrite_lines()), printed_at_(clock.now()) {}

void RunDisplay::clear() {
  if (std::exchange(has_progress_line_, false)) rewrite_line("");
}

void RunDisplay::show_progress(const json::object& status) {
  if (std::exchange(was_busy_, is_busy(status)) != is_busy(status)) printed_at_ = clock_.now();
  if (!was_busy_) return clear();
  if (is_terminal_) {
    rewrite_line(progress_text(status.at("progress")));
    has_progress_line_ = true;
  } else if (clock_.now() - printed_at_ >= kPlainInterval && number_of(status.at("progress"), "remaining_items") > 0) {
    print_line(progress_text(status.at("progress")));
    printed_at_ = clock_.now();
  }
}

void RunDisplay::show_news(const json::object& status) {
  std::map<std::string, std::set<std::string>> current;
  for (const json::value& folder : status.at("folders").as_array()) {
    const std::string path = text_of(folder, "path");
    const std::set<std::string>& before = shown_[path];
    const std::string heading = fmt::format("{}: {}", path, text_of(folder, "message"));
    const std::vector<std::string> details = detail_lines(folder, kPathsInNews);
    std::set<std::string>& now = current[path];
    if (is_busy_folder(folder)) {
      // The lists are not complete yet. The next state at rest is news, even if it is the same as the last.
      std::ranges::copy_if(before, std::inserter(now, now.end()), [](const std::string& line) { return line.starts_with(' '); });
      continue;
    }
    now.insert(details.begin(), details.end());
    now.insert(heading);
    if (std::ranges::includes(before, now)) continue;
    clear();
    print_line(heading);
    if (std::ranges::all_of(details, [&](const std::string& line) { return before.contains(line); })) continue;
    for (const std::string& line : details) print_line(line);
  }
  shown_ = std::move(current);
}

}  // namespace gabion::sync::app
