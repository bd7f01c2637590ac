#include <fmt/format.h>

#include "common/bytes.h"
#include "common/text.h"
#include "tools/admin/change.h"
#include "tools/admin/commands.h"

namespace gabion::admin {
namespace {

using serve::ChangeKind;

constexpr std::size_t kIdDigits = 32, kShownIdDigits = 8, kLeastIdDigits = 4;

Table drive_table(const Session& session, const doc::DriveList& list) {
  Table table({"DRIVE", "STATE", "CAPACITY", "USED", "FREE", "SHARDS", "OLDEST REMOVED", "ERASED BY", "PLACES", "WEIGHT", "PATH",
               "ID", "DEVICE"});
  table.spare({"ERASED BY", "OLDEST REMOVED", "PLACES", "WEIGHT", "SHARDS", "FREE", "DEVICE"});
  const std::size_t id_digits = session.terminal.out_is_terminal && !session.options.wide ? kShownIdDigits : kIdDigits;
  for (const doc::Drive& drive : list.items) {
    table.add({drive.name, doc::word_of(drive.state), size_text(session, drive.capacity_bytes),
               size_text(session, drive.used_bytes), size_text(session, drive.available_bytes), count_text(drive.shards.value),
               ago(drive.oldest_removed, session.clock.wall()), drive.erased_by ? iso_date(drive.erased_by->micros) : "-",
               std::to_string(drive.places), drive.metadata_only == true ? "metadata" : fmt::format("{:.1f}", drive.weight),
               drive.path, drive.id.substr(0, id_digits), or_dash(drive.device) + (drive.shared_device ? " (shared)" : "")});
  }
  return table;
}

// `name` is any of the forms that the server accepts. A replaced drive is meant only if no other has that name.
doc::Drive drive_named(const doc::DriveList& list, const std::string& name) {
  doc::Drive found;
  for (const doc::Drive& drive : list.items) {
    const bool is_meant = name == drive.name || name == drive.id || name == drive.node + ":" + drive.path;
    if (is_meant && (found.id.empty() || drive.state != doc::Presence::out)) found = drive;
  }
  return found;
}

// The whole id for its first digits. Anything else stays as it is: a name has a slash or a colon.
Result<std::string> unabbreviated(Session& session, const std::string& typed) {
  const std::string digits = to_lower(typed);
  const bool is_hex = digits.find_first_not_of("0123456789abcdef") == std::string::npos;
  if (!is_hex || digits.size() < kLeastIdDigits || digits.size() >= kIdDigits) return typed;
  std::vector<std::string> ids;
  const auto drives = call(session, doc::kListDrives);
  for (const doc::Drive& drive : drives.value.items) {
    if (drive.id.starts_with(digits)) ids.push_back(drive.id);
  }
  if (ids.size() > 1) return Error(Errc::invalid, fmt::format("{} matches the drives {}", typed, joined(ids, " and ")));
  return ids.empty() ? typed : ids.front();
}

using FindDrive = std::function<doc::Drive(const doc::DriveList& body)>;

int wait_for_metadata_copies(Session& session, const FindDrive& find, bool is_new) {
  // A new drive is down until its node has reported it, and the count is of the time before.
  const auto is_awaited = [&](const doc::DriveList& body) { return is_new && find(body).state == doc::Presence::down; };
  const auto pending = [&](const doc::DriveList& body) { return find(body).pending_metadata_copies.value_or(0); };
  const auto line = [&](const doc::DriveList& body) -> std::string {
    if (is_awaited(body)) return "waiting for the new drive to be up";
    return fmt::format("metadata copies still to make, on drives with enough free space: {}", pending(body));
  };
  const auto end = [&](const Reply<doc::DriveList>& drives) -> std::optional<int> {
    if (is_awaited(drives.value) || pending(drives.value) != 0) return std::nullopt;
    return static_cast<int>(Exit::ok);
  };
  const char* const what = is_new ? "taking the new drive into service" : "copying the metadata";
  return follow(session, doc::kListDrives, {}, what, "gabion admin cluster status", line, end);
}

// The last step of the exchange of a working drive.
int remove_if_drained(Session& session, const std::string& id) {
  const auto find = [&](const doc::DriveList& body) { return drive_named(body, id); };
  if (find(call(session, doc::kListDrives).value).state != doc::Presence::draining) return static_cast<int>(Exit::ok);
  if (const int copied = wait_for_metadata_copies(session, find, false); copied != static_cast<int>(Exit::ok)) return copied;
  Options decided;
  decided.yes = decided.quiet = true;
  Session removal(session.client, session.terminal, decided, session.clock);
  const int removed = drive_change(removal, Verb::remove, id);
  if (removed == static_cast<int>(Exit::ok)) session.note("the old drive is removed; restart the node before you unmount it\n");
  return removed;
}

}  // namespace

int drive_list(Session& session) { return show(session, call(session, doc::kListDrives), drive_table); }

int drive_change(Session& session, Verb verb, const std::string& typed) {
  const auto named = unabbreviated(session, typed);
  if (!named) return session.fail(Exit::usage, named.error().message);
  const std::string& drive = *named;
  const std::string word = verb == Verb::drain ? "drain" : verb == Verb::undrain ? "undrain" : "remove";
  doc::Change change{.kind = *doc::enumerator_named<ChangeKind>(word + "-drive"), .drive = drive};
  std::function<int()> wait_also;
  const auto find = [&](const doc::DriveList& body) { return drive_named(body, drive); };
  if (verb == Verb::drain || verb == Verb::undrain) wait_also = [&] { return wait_for_metadata_copies(session, find, false); };
  return make_change(session, std::move(change), fmt::format("gabion admin drive {} {}", word, drive), wait_also);
}

int drive_add(Session& session, const std::string& node, const std::string& path) {
  doc::Change change{.kind = ChangeKind::add_drive, .node = node, .path = path};
  const auto find = [&](const doc::DriveList& body) { return drive_named(body, node + ":" + path); };
  return make_change(session, std::move(change), fmt::format("gabion admin drive add {} {}", node, path),
                     [&] { return wait_for_metadata_copies(session, find, true); });
}

int drive_weight(Session& session, const std::string& typed, const std::string& size) {
  const auto named = unabbreviated(session, typed);
  if (!named) return session.fail(Exit::usage, named.error().message);
  const std::string& drive = *named;
  const bool is_automatic = to_lower(trim(size)) == "auto";
  const std::uint64_t bytes = is_automatic ? 0 : parse_size(size).value_or(0);
  if (!is_automatic && bytes < MiB) {
    return session.fail(Exit::usage, "SIZE must be auto, or 1MiB or more with a unit, as in 4TiB; to empty a drive, drain it");
  }
  doc::Change change{.kind = ChangeKind::weigh_drive, .drive = drive, .weight_bytes = bytes};
  return make_change(session, std::move(change),
                     fmt::format("gabion admin drive weight {} {}", drive, is_automatic ? "auto" : std::to_string(bytes)));
}

int drive_replace(Session& session, const std::string& typed, const std::string& path) {
  const auto named = unabbreviated(session, typed);
  if (!named) return session.fail(Exit::usage, named.error().message);
  const std::string& drive = *named;
  doc::Change change{.kind = ChangeKind::replace_drive, .drive = drive, .path = path};
  const auto find = [&](const doc::DriveList& body) {
    const std::size_t end = drive.find_first_of("/:");  // an id does not name its node
    const std::string node = end == std::string::npos ? drive_named(body, drive).node : drive.substr(0, end);
    return drive_named(body, node + ":" + path);
  };
  // The new drive may get the same name.
  const std::string old = drive_named(call(session, doc::kListDrives).value, drive).id;
  const auto finish = [&] {
    const int copied = wait_for_metadata_copies(session, find, true);
    return copied == static_cast<int>(Exit::ok) ? remove_if_drained(session, old) : copied;
  };
  return make_change(session, std::move(change), fmt::format("gabion admin drive replace {} --with {}", drive, path), finish);
}

}  // namespace gabion::admin
