#include "client/sync/tray/answers.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <span>

#include "client/sync/tray/texts.h"

namespace gabion::sync::tray {
namespace {

using Json = boost::json::value;

Json parse_or_null(std::string_view text) {
  boost::system::error_code error;
  return boost::json::parse(text, error);
}

const Json& field(const Json& object, std::string_view name) {
  static const Json kNull;
  const Json* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return found != nullptr ? *found : kNull;
}

std::string text_in(const Json& object, std::string_view name) {
  const boost::json::string* text = field(object, name).if_string();
  return text != nullptr ? std::string(text->subview()) : "";
}

std::uint64_t number_in(const Json& object, std::string_view name) {
  boost::system::error_code error;
  const auto number = field(object, name).to_number<double>(error);
  return !error && number > 0 && number < 1e19 ? static_cast<std::uint64_t>(number) : 0;
}

std::span<const Json> list_in(const Json& object, std::string_view name) {
  const boost::json::array* list = field(object, name).if_array();
  return list != nullptr ? std::span(list->data(), list->size()) : std::span<const Json>();
}

FileNotes notes_in(const Json& folder, std::string_view name) {
  const Json& list = field(folder, name);
  const std::uint64_t repeated = number_in(list, "also_withheld");
  FileNotes notes{number_in(list, "count") - repeated, {}};
  for (const Json& note : list_in(list, "first")) {
    const std::string cause = text_in(note, "cause");
    if (repeated == 0 || cause.empty()) notes.first.push_back({text_in(note, "path"), text_in(note, "reason"), cause});
  }
  return notes;
}

Obstacle obstacle_in(const Json& folder) {
  const std::string name = text_in(folder, "obstacle");
  if (name == "signed_out") return Obstacle::signed_out;
  if (name == "no_access") return Obstacle::no_access;
  return name == "certificate" ? Obstacle::certificate : Obstacle::none;
}

std::string home_label() { return tr("My files", "我的文件"); }

FolderState folder_from(const Json& json) {
  FolderState folder;
  folder.path = text_in(json, "path");
  folder.url = text_in(json, "url");
  folder.label = text_in(json, "label");
  if (field(json, "home") == Json(true)) folder.label.replace(0, text_in(json, "title").size(), home_label());
  if (folder.label.empty()) folder.label = folder.url;
  folder.user = text_in(json, "user");
  folder.obstacle = obstacle_in(json);
  folder.missing_bytes = number_in(field(json, "drive_full"), "needed_bytes");
  folder.is_up_to_date = field(json, "up_to_date") != Json(false);
  folder.state = text_in(json, "state");
  folder.message = text_in(json, "message");
  folder.account = text_in(json, "account");
  for (const Json& warning : list_in(json, "warnings")) {
    if (warning.is_string()) folder.warnings.emplace_back(warning.get_string().subview());
  }
  // The last one is then about the full drive, and names a command.
  if (folder.state == "failed" && folder.missing_bytes > 0 && !folder.warnings.empty()) folder.warnings.pop_back();
  folder.is_on_demand = field(json, "on_demand").is_object();
  folder.held_on_server = notes_in(json, "held_on_server");
  folder.held_locally = notes_in(json, "held_locally");
  folder.holds_older_versions =
      std::ranges::any_of(folder.held_on_server.first, [](const FileNote& held) { return !held.reason.empty(); });
  folder.withheld = notes_in(json, "withheld");
  folder.waiting = notes_in(json, "waiting");
  folder.failures = notes_in(json, "failures");
  folder.unsyncable = notes_in(json, "unsyncable");
  folder.conflicts = notes_in(json, "conflicts");
  for (const Json& event : list_in(json, "recent")) {
    folder.recent.push_back({text_in(event, "time"), text_in(event, "what"), text_in(event, "path")});
  }
  return folder;
}

}  // namespace

SyncState parse_status(std::string_view json) {
  const Json status = parse_or_null(json);
  SyncState state;
  state.running = field(status, "running") == Json(true);
  state.state = text_in(status, "state");
  if (const auto servers = list_in(status, "servers"); !servers.empty()) {
    state.server = text_in(servers.back(), "url");
    state.user = text_in(servers.back(), "user");
  }
  const Json& progress = field(status, "progress");
  state.done_bytes = number_in(progress, "done_bytes");
  state.remaining_bytes = number_in(progress, "remaining_bytes");
  state.remaining_items = number_in(progress, "remaining_items");
  state.bytes_per_second = number_in(progress, "upload_rate") + number_in(progress, "download_rate");
  state.seconds_left = number_in(progress, "seconds_left");
  state.upload_limit = number_in(status, "upload_limit");
  state.download_limit = number_in(status, "download_limit");
  for (const Json& folder : list_in(status, "folders")) state.folders.push_back(folder_from(folder));
  return state;
}

std::vector<DiskChoice> parse_disks(std::string_view json) {
  const Json answer = parse_or_null(json);
  std::vector<DiskChoice> disks;
  for (const Json& disk : list_in(answer, "disks")) {
    if (text_in(disk, "kind") == "file") continue;
    const bool is_home = field(disk, "home") == Json(true);
    disks.push_back(
        {is_home ? home_label() : text_in(disk, "label"), text_in(disk, "url"), is_home, text_in(disk, "role") == "reader"});
  }
  std::ranges::sort(disks, {}, [](const DiskChoice& disk) { return std::pair(!disk.is_home, disk.label); });
  return disks;
}

Fit parse_fit(std::string_view json) {
  const Json answer = parse_or_null(json);
  const std::uint64_t free = number_in(answer, "free_bytes");
  return {field(answer, "fits") != Json(false), number_in(answer, "needed_bytes"),
          free - std::min(free, number_in(answer, "reserve_bytes"))};
}

Selection parse_subfolders(std::string_view json) {
  const Json answer = parse_or_null(json);
  Selection selection;
  selection.total_bytes = number_in(answer, "bytes");
  if (field(answer, "room_bytes").is_number()) selection.room = number_in(answer, "room_bytes");
  for (const Json& folder : list_in(answer, "subfolders")) {
    const bool is_selected = field(folder, "excluded") != Json(true);
    selection.subfolders.push_back({text_in(folder, "path"), number_in(folder, "bytes"), is_selected, is_selected});
  }
  return selection;
}

UntrustedCertificate parse_certificate(std::string_view json) {
  const Json answer = parse_or_null(json);
  return {text_in(answer, "server"), text_in(answer, "subject"), text_in(answer, "fingerprint")};
}

}  // namespace gabion::sync::tray
