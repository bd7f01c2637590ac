#include "client/sync/app/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json/serialize.hpp>
#include <exception>

#include "client/sync/app/control.h"
#include "client/sync/app/terminal.h"
#include "client/sync/feed.h"
#include "client/sync/names.h"
#include "client/sync/platform/system.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

// By Hold.
constexpr std::array<std::string_view, 7> kCauses = {"",         "moved_away", "vanished", "forbidden",
                                                     "left_out", "unignored",  "earlier"};

Hold hold_of(const json::value& problem) {
  const json::value* const cause = problem.as_object().if_contains("cause");
  if (cause == nullptr) return Hold::none;
  const auto* const found = std::ranges::find(kCauses, std::string_view(cause->as_string()));
  return found == kCauses.end() ? Hold::earlier : static_cast<Hold>(found - kCauses.begin());
}

std::uint64_t listed_without_hold(const Problems& problems) {
  return static_cast<std::uint64_t>(std::ranges::count(problems.first, Hold::none, &Problem::hold));
}

// How many of the withheld items each of the two other lists repeats. It is an estimate only if both lists are cut short.
struct Repeated {
  std::uint64_t failures = 0;
  std::uint64_t unsyncable = 0;
};

Repeated count_repeated(const Problems& withheld, const Problems& failures, const Problems& unsyncable) {
  const std::uint64_t elsewhere = std::min(withheld.count, unsyncable.first.size() - listed_without_hold(unsyncable));
  const std::uint64_t failed = std::min(withheld.count - elsewhere, failures.count - listed_without_hold(failures));
  return {failed, std::min(withheld.count - failed, unsyncable.count - listed_without_hold(unsyncable))};
}

json::object problems_json(const Problems& problems, std::uint64_t also_withheld = 0) {
  json::array first;
  for (const Problem& problem : problems.first) {
    json::object entry{{"path", problem.path}, {"reason", problem.reason}};
    if (problem.hold != Hold::none) entry["cause"] = kCauses.at(static_cast<std::size_t>(problem.hold));
    first.push_back(std::move(entry));
  }
  json::object out{{"count", problems.count}, {"first", std::move(first)}};
  if (also_withheld > 0) out["also_withheld"] = also_withheld;
  return out;
}

// Throws if the JSON has another form.
Problems problems_of(const json::value& value) {
  Problems problems;
  problems.count = value.at("count").to_number<std::uint64_t>();
  for (const json::value& each : value.at("first").as_array()) {
    problems.first.push_back(
        {std::string(each.at("path").as_string()), std::string(each.at("reason").as_string()), hold_of(each)});
  }
  return problems;
}

std::string failure_message(const Status& status) {
  const std::uint64_t failed =
      status.failures.count - count_repeated(status.withheld, status.failures, status.unsyncable).failures;
  if (failed > 0) return fmt::format("{} could not be synced.", counted(failed, "item"));
  return fmt::format("Waiting for your decision on {}.", counted(status.withheld.count, "item"));
}

std::string message_of(const Status& status, State state) {
  switch (state) {
    case State::stopped: return status.obstacle.message;
    case State::held:
      return fmt::format("Waiting for your decision on {}.", counted(status.held_on_server.count + status.held_locally.count,
                                                                     holds_older_versions(status) ? "change" : "deletion"));
    case State::failed: return failure_message(status);
    case State::waiting: return fmt::format("Waiting to sync {}.", counted(status.waiting.count, "item"));
    case State::scanning: return "Looking for changes.";
    case State::syncing: return "Syncing.";
    case State::paused: return "Paused.";
    case State::off: return "Not syncing, as gabion-sync is not running.";
    case State::idle:
    case State::empty: break;
  }
  if (is_up_to_date(status, state)) return "Up to date.";
  return fmt::format("{} {} not synced.", counted(status.unsyncable.count, "item"), status.unsyncable.count == 1 ? "is" : "are");
}

// Empty unless the user can do something particular about it.
std::string_view kind_of(const Error& obstacle) {
  if (obstacle.is(kUntrustedCertificate)) return "certificate";
  if (obstacle.is("NoSuchDisk") || obstacle.is("NoSuchBucket") || obstacle.is("AccessDenied")) return "no_access";
  // Errc::denied alone may also be a file permission on this computer.
  constexpr std::array<std::string_view, 4> kBadKey = {"InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken",
                                                       "InvalidToken"};
  return std::ranges::any_of(kBadKey, [&](std::string_view reason) { return obstacle.is(reason); }) ? "signed_out" : "";
}

json::array warnings_of(const FolderSettings& folder, const Report& report) {
  json::array warnings;
  if (report.status.is_account_read_only) {
    warnings.emplace_back("The account is read-only: uploads wait, and downloads go on. Contact the operator of the service.");
  }
  if (folder.is_on_demand() ? report.usage.has_left_out : path_exists(join_path(folder.path, kLeftOutFolder))) {
    warnings.emplace_back(
        fmt::format("The disk was restored to an earlier time. This computer's later versions are in {}. "
                    "Copy back those that you want, and delete that folder.",
                    kLeftOutFolder));
  }
  if (report.lost_database) {
    warnings.emplace_back("The database was damaged and has been set aside. Both sides are merged, and nothing is deleted.");
  }
  if (report.polled_folders > 0) {
    warnings.emplace_back(fmt::format("Changes in {} are noticed late. {}", counted(report.polled_folders, "folder"),
                                      kIsWindows ? "The drive does not report them." : "Raise fs.inotify.max_user_watches."));
  }
  // This one comes last: the tray replaces it with advice of its own.
  if (report.status.lacking_room.items > 0) {
    warnings.emplace_back(fmt::format("Downloads of {} wait, so that {} stay free on the drive. {}",
                                      format_size(report.status.lacking_room.bytes), format_size(report.drive.reserve()),
                                      folder.is_on_demand() ? "Free some space, or run: gabion-sync unpin PATH"
                                                            : "Free some space, or run: gabion-sync exclude SUBFOLDER"));
  }
  return warnings;
}

json::object usage_json(const FolderSettings& folder, const mount::Usage& usage) {
  json::array programs;
  for (const auto& [name, bytes] : usage.programs) programs.push_back(json::object{{"name", name}, {"bytes", bytes}});
  return {{"cache_limit", folder.cache_bytes}, {"cached_bytes", usage.cached}, {"pinned_bytes", usage.pinned},
          {"unsynced_bytes", usage.unsynced},  {"has_trash", usage.has_trash}, {"programs", std::move(programs)}};
}

}  // namespace

std::string_view name_of(State state) {
  constexpr std::array<std::string_view, 10> kNames = {"stopped", "held", "failed",  "scanning", "syncing",
                                                       "paused",  "off",  "waiting", "idle",     "empty"};
  return kNames.at(static_cast<std::size_t>(state));
}

State state_of(const Report& report, bool is_paused, bool is_running) {
  const Status& status = report.status;
  if (is_paused) return State::paused;
  if (status.phase == Phase::stopped) return State::stopped;
  if (is_running && status.phase == Phase::scanning) return State::scanning;
  if (is_running && status.phase == Phase::syncing) return State::syncing;
  if (status.held_on_server.count + status.held_locally.count > 0) return State::held;
  if (!is_running) return State::off;
  if (status.failures.count > 0) return State::failed;
  return status.agrees() ? State::idle : State::waiting;
}

bool is_up_to_date(const Status& status, State state) { return state == State::idle && status.unsyncable.count == 0; }

bool holds_older_versions(const Status& status) {
  return std::ranges::any_of(status.held_on_server.first, [](const Problem& held) { return !held.reason.empty(); });
}

std::string render_last_run(const Report& report, WallMicros now) {
  const State state = state_of(report, false, true);
  const bool was_busy = state == State::scanning || state == State::syncing;
  json::object out;
  out["ended"] = now;
  out["message"] = was_busy ? "Interrupted." : message_of(report.status, state);
  out["failures"] = problems_json(report.status.failures);
  out["unsyncable"] = problems_json(report.status.unsyncable);
  out["withheld"] = problems_json(report.status.withheld);
  out["waiting"] = problems_json(report.status.waiting);
  return json::serialize(out);
}

std::optional<LastRun> parse_last_run(std::string_view text) {
  try {
    const json::object run = parse_message(text).value();
    // A stored record may lack these two lists.
    const auto if_present = [&](std::string_view list) { return run.contains(list) ? problems_of(run.at(list)) : Problems(); };
    return LastRun{run.at("ended").to_number<WallMicros>(),
                   std::string(run.at("message").as_string()),
                   problems_of(run.at("failures")),
                   problems_of(run.at("unsyncable")),
                   if_present("withheld"),
                   if_present("waiting")};
  } catch (const std::exception&) {
    return std::nullopt;
  }
}

json::array events_json(const std::vector<Event>& events) {
  constexpr std::array<std::string_view, 7> kNames = {"uploaded",         "downloaded",      "moved_remotely", "moved_locally",
                                                      "deleted_remotely", "deleted_locally", "conflict"};
  json::array out;
  for (const Event& event : events) {
    const auto what = static_cast<std::size_t>(event.what);
    if (what >= kNames.size()) continue;
    out.push_back(json::object{
        {"time", iso_date(event.at)}, {"what", kNames[what]}, {"path", event.path}, {"former_path", event.former_path}});
  }
  return out;
}

json::object folder_json(const FolderSettings& folder, const Report& report, State state) {
  const Status& status = report.status;
  json::object out;
  out["path"] = folder.path;
  out["url"] = folder.url();
  out["title"] = report.disk.title;
  out["owner"] = report.disk.owner;
  out["home"] = report.disk.is_home;
  out["label"] = folder.subfolder.empty() ? report.disk.label() : join_path(report.disk.label(), folder.subfolder);
  out["direction"] = kFlowNames.at(static_cast<std::size_t>(folder.flow));
  out["state"] = name_of(state);
  out["message"] = message_of(status, state);
  out["up_to_date"] = is_up_to_date(status, state);
  if (state == State::stopped) out["cause"] = status.obstacle.code == Errc::denied ? "denied" : "unavailable";
  if (const auto kind = kind_of(status.obstacle); state == State::stopped && !kind.empty()) out["obstacle"] = kind;
  if (status.is_account_read_only) out["account"] = "read-only";
  if (state == State::stopped && status.obstacle.is(kSuspendedAccount)) out["account"] = "suspended";
  out["warnings"] = warnings_of(folder, report);
  out["excluded"] = json::array(folder.excluded.begin(), folder.excluded.end());
  out["remaining"] = json::object{{"items", status.remaining.items}, {"bytes", status.remaining.bytes}};
  if (status.lacking_room.items > 0) {
    out["drive_full"] = json::object{{"items", status.lacking_room.items},
                                     {"needed_bytes", status.lacking_room.bytes},
                                     {"free_bytes", report.drive.free},
                                     {"reserve_bytes", report.drive.reserve()}};
  }
  out["held_on_server"] = problems_json(status.held_on_server);
  out["held_locally"] = problems_json(status.held_locally);
  const std::optional<LastRun>& last = report.last_run;
  if (last) out["last_run"] = json::object{{"time", iso_date(last->ended)}, {"message", last->message}};
  const Problems& failures = last ? last->failures : status.failures;
  const Problems& unsyncable = last && last->unsyncable.count > status.unsyncable.count ? last->unsyncable : status.unsyncable;
  const Problems& withheld = last ? last->withheld : status.withheld;
  const Repeated repeated = count_repeated(withheld, failures, unsyncable);
  out["failures"] = problems_json(failures, repeated.failures);
  out["unsyncable"] = problems_json(unsyncable, repeated.unsyncable);
  out["withheld"] = problems_json(withheld);
  out["waiting"] = problems_json(last ? last->waiting : status.waiting);
  out["conflicts"] = problems_json(status.conflicts);
  if (folder.is_on_demand()) out["on_demand"] = usage_json(folder, report.usage);
  out["recent"] = events_json(report.recent);
  return out;
}

}  // namespace gabion::sync::app
