// MoveNode. A folder is one row, whatever is below it. A file takes its newest versions along.
#include <algorithm>
#include <vector>

#include "common/bytes.h"
#include "metadata/state/counts.h"
#include "metadata/state/keys.h"
#include "metadata/state/replay_levels.h"
#include "metadata/state/tree.h"

namespace gabion::metadata::apply {
namespace {

// When something from `from` came below each folder of `to`. A folder that a rewind has made again has the node of the deleted
// one.
std::vector<WallMicros> arrival_times(Transaction& tx, const Step& step, const tree::Walk& from, const tree::Walk& to) {
  // The journal's order never goes back, so this is after every earlier change, whatever the clock has done.
  const WallMicros now = std::max(step.time_us, tx.totals().order);
  std::vector<WallMicros> times;
  for (std::size_t depth = 0; depth < to.folders.size(); ++depth) {
    const std::string& above = to.folders[depth].row.entry().node();
    const bool was_below = depth < from.folders.size() && from.folders[depth].row.entry().node() == above;
    WallMicros& time = times.emplace_back(was_below ? 0 : now);
    for (const tree::Walk::Folder& left : from.folders) time = std::max(time, tree::arrival_below(left.row, above));
  }
  return times;
}

}  // namespace

// The noncurrent versions at a file's path.
struct Tree::History {
  std::vector<Version> moving;     // those of its node
  std::optional<Version> staying;  // the newest of the others
};

struct Tree::Moving {
  tree::Walk from, to;
  Version source;
  std::optional<Version> target;     // the first row at the new path
  std::string aside;                 // the name that a deleted folder at the new path gets
  std::vector<WallMicros> arrivals;  // when the source's place came below each folder of `to`
};

Result<Refusal> Tree::plan_move(const MoveNode& command, Moving& moving) {
  const std::string& path = command.key();
  TRY(moving.from, walk(tx_, bucket_, command.source()));
  TRY(auto source, current_at(moving.from.key));
  if (auto refusal = check_nodes(moving.from, source, command.source_conditions())) return refusal;
  if (!source || !tree::is_live(*source)) return Refusal(refuse(NO_SUCH_KEY));
  moving.source = *std::move(source);
  if (path.size() + moving.source.entry().longest() > tree::kPathMax) return Refusal(refuse(PATH_TOO_LONG));

  TRY(moving.to, walk(tx_, bucket_, path));
  TRY(moving.target, current_at(moving.to.key));
  if (auto refusal = check_nodes(moving.to, moving.target, command.conditions())) return refusal;
  const bool is_taken = moving.target && tree::is_live(*moving.target);
  if (is_taken && tree::is_folder(path)) return Refusal(refuse(NAME_TAKEN, path));
  if (auto refusal = check_write(command.conditions(), is_taken ? &*moving.target : nullptr)) return refusal;
  if (is_taken) return Refusal();
  if (moving.target && moving.target->entry().stored() != 0) {
    TRY(moving.aside, name_aside(moving.to, path, *moving.target));
    if (moving.aside.empty()) return Refusal(refuse(PATH_TOO_LONG));
  }
  return check_names(moving.to, path);
}

Result<Tree::History> Tree::read_history(const std::string& key, const std::string& node, std::uint64_t newest) {
  History history;
  TRY(const auto rows, tx_.scan(Table::objects, keys::version_row(bucket_, key, newest), keys::row_after_object(bucket_, key)));
  for (std::size_t seen = 1; rows->valid() && (seen < tree::kVersionsMovedMax || !history.staying); rows->next(), ++seen) {
    Version version;
    if (!version.ParseFromArray(rows->value().data(), static_cast<int>(rows->value().size()))) {
      return Error(Errc::corrupt, "a row of a disk is damaged");
    }
    if (seen < tree::kVersionsMovedMax && version.entry().node() == node) {
      history.moving.push_back(std::move(version));
    } else if (!history.staying) {
      history.staying = std::move(version);
    }
  }
  TRY_OK(rows->status());
  return history;
}

// The journal names a version by the path and the sequence that it was written with. This row says where it is now.
void Tree::index_content(const std::string& key, Version& version) {
  if (version.delete_marker()) return;
  version.mutable_entry()->set_moved(true);
  std::string place;
  append_be64(place, version.sequence());
  tx_.put(Table::other, keys::moved_content(bucket_, version.entry().content()), place + key);
}

void Tree::move_history(std::vector<Version>& versions, const std::string& from, const std::string& to, const std::string& node) {
  for (Version& version : versions) {
    tx_.erase(Table::objects, keys::version_row(bucket_, from, version.sequence()));
    version.mutable_entry()->set_node(node);
    index_content(to, version);
    tx_.write(Table::objects, keys::version_row(bucket_, to, version.sequence()), version);
  }
}

// The source's folders are read again, as the target may share them.
Result<void> Tree::leave_source(const MoveNode& command, const Version& moved, bool keeps_rows) {
  TRY(tree::Walk from, walk(tx_, bucket_, command.source()));
  stamp_folders(from, from.folders.size());
  return count_child(from, command.source(), -1, keeps_rows ? 0 : -1, moved);
}

void Tree::note_source(const MoveNode& command, const Moving& moving, JournalEntry& entry) const {
  if (tx_.totals().level < kLevelRights) return;
  entry.set_former_key(command.source());
  for (const tree::Walk::Folder& folder : moving.from.folders) entry.add_former_folders(folder.row.entry().folder());
  entry.set_has_children(moving.source.entry().live() != 0);
}

Result<void> Tree::open_target(const MoveNode& command, Moving& moving) {
  TRY(const bool is_cleared, clear_way(moving.to, command.key()));
  if (is_cleared) {
    moving.target.reset();
    moving.aside.clear();
  }
  TRY_OK(open_folders(moving.to, command.key(), moving.source.entry().longest()));
  moving.arrivals = arrival_times(tx_, step_, moving.from, moving.to);
  return {};
}

void Tree::note_arrivals(const Moving& moving, Version& row) const {
  if (tx_.totals().level < kLevelPeople) return;
  google::protobuf::RepeatedPtrField<DiskEntry::Arrival> arrivals;
  for (std::size_t depth = 0; depth < moving.arrivals.size(); ++depth) {
    const std::string& folder = moving.to.node_at(depth + 1);
    const WallMicros time = std::max(moving.arrivals[depth], tree::arrival_below(row, folder));
    if (time == 0) continue;
    DiskEntry::Arrival& arrival = *arrivals.Add();
    arrival.set_folder(folder);
    arrival.set_time_us(time);
  }
  row.mutable_entry()->mutable_arrivals()->Swap(&arrivals);
}

// What stays behind is deleted: the top row there must be a marker.
void Tree::cover_staying(const std::string& key, History& history) {
  if (history.staying && history.staying->delete_marker()) {
    tx_.erase(Table::objects, keys::version_row(bucket_, key, history.staying->sequence()));
    history.staying->mutable_entry()->clear_superseded_us();
    write_row(key, *history.staying);
  } else if (history.staying) {
    Version marker;
    take_sequence(marker);
    marker.set_delete_marker(true);
    marker.set_modified_us(step_.time_us);
    marker.set_owner(history.staying->owner());
    marker.mutable_entry()->set_node(history.staying->entry().node());
    write_row(key, marker);
    ++tx_.totals().objects;
  }
}

Result<Version> Tree::move_file(const MoveNode& command, Moving& moving) {
  const std::string& from = moving.from.key;
  TRY(History history, read_history(from, moving.source.entry().node()));
  TRY_OK(open_target(command, moving));
  for (Version& version : history.moving) note_arrivals(moving, version);
  const std::string& to = moving.to.key;
  const Version* const target = moving.target ? &*moving.target : nullptr;
  const bool replaces = target != nullptr && tree::is_live(*target);
  const std::string node = (replaces ? *target : moving.source).entry().node();
  const NodeState before = tree::state_of(from, moving.from.parent(), moving.source);

  unindex(from, moving.source);
  tx_.erase(Table::objects, keys::object_row(bucket_, from));
  TRY_OK(count_change(tx_, bucket_, from, &moving.source, nullptr));
  ++tx_.totals().sequence;
  JournalEntry left = journal_entry(tx_, step_, command.source(), JOURNAL_DELETE, moving.source);
  if (replaces) {
    *left.mutable_before() = before;
    *left.mutable_node() = before;
    left.mutable_node()->set_deleted(true);
    left.mutable_node()->set_moved_away(tx_.totals().level >= kLevelDiskMoves);
    left.mutable_node()->set_revision(left.sequence());
  }
  write_change(std::move(left), moving.from, moving.from.folders.size());

  cover_staying(from, history);
  move_history(history.moving, from, to, node);

  Version moved = moving.source;
  take_sequence(moved);
  moved.mutable_entry()->set_node(node);
  index_content(to, moved);
  if (target != nullptr) set_aside(to, *target);
  JournalEntry arrived = journal_entry(tx_, step_, command.key(), JOURNAL_PUT, moved);
  *arrived.mutable_before() = before;  // unless a file is replaced, which set_current() then describes
  if (!replaces) note_source(command, moving, arrived);
  TRY_OK(set_current(moving.to, command.key(), target, &moved, std::move(arrived)));
  TRY_OK(leave_source(command, moved, history.staying.has_value()));
  return moved;
}

Result<Version> Tree::move_folder(const MoveNode& command, Moving& moving) {
  TRY_OK(open_target(command, moving));
  const Version* replaced = moving.target ? &*moving.target : nullptr;  // deleted, and without anything below
  if (!moving.aside.empty()) rename_aside(moving.to, *std::exchange(replaced, nullptr), moving.aside);
  if (replaced != nullptr) --tx_.totals().objects;

  unindex(moving.from.key, moving.source);
  tx_.erase(Table::objects, keys::object_row(bucket_, moving.from.key));
  TRY_OK(count_change(tx_, bucket_, moving.from.key, &moving.source, nullptr));
  Version moved = moving.source;
  take_sequence(moved);
  note_arrivals(moving, moved);
  if (tree::is_hidden(moving.source)) moved.clear_version_id();
  JournalEntry entry = journal_entry(tx_, step_, command.key(), JOURNAL_PUT, moved);
  entry.set_internal(true);
  *entry.mutable_before() = tree::state_of(moving.from.key, moving.from.parent(), moving.source);
  note_source(command, moving, entry);
  TRY_OK(set_current(moving.to, command.key(), replaced, &moved, std::move(entry)));
  TRY_OK(leave_source(command, moved, false));
  return moved;
}

Result<CommandResult> Tree::restore_buried(const MoveNode& command) {
  TRY(const tree::Walk from, walk(tx_, bucket_, command.source()));
  if (from.key.empty()) return refuse(NO_SUCH_KEY);
  Version marker;
  TRY(const auto top, current_at(from.key));
  const bool is_top = top && top->sequence() == command.restored_marker() && command.source() != command.key();
  const std::string marker_row =
      is_top ? keys::object_row(bucket_, from.key) : keys::version_row(bucket_, from.key, command.restored_marker());
  TRY(const bool has_marker, tx_.read(Table::objects, marker_row, marker));
  if (!has_marker || !marker.delete_marker()) return refuse(NO_SUCH_KEY);
  TRY(History history, read_history(from.key, marker.entry().node(), marker.sequence() - 1));
  if (history.moving.empty() || history.moving.front().delete_marker()) return refuse(NO_SUCH_KEY);
  TRY(tree::Walk to, walk(tx_, bucket_, command.key()));
  TRY(const auto target, current_at(to.key));
  if (target && tree::is_live(*target)) return refuse(NAME_TAKEN, command.key());
  TRY(auto refusal, check_names(to, command.key()));
  if (refusal) return *std::move(refusal);

  CommandResult result;
  Version& restored = *result.mutable_version() = std::move(history.moving.front());
  history.moving.erase(history.moving.begin());
  tx_.erase(Table::objects, marker_row);
  --tx_.totals().objects;
  tx_.erase(Table::objects, keys::version_row(bucket_, from.key, restored.sequence()));
  TRY_OK(open_folders(to, command.key(), 0, true));
  TRY(const std::string node, free_node(marker.entry().node()));
  Moving moving;
  moving.to = to;
  moving.arrivals = arrival_times(tx_, step_, from, to);
  for (Version& version : history.moving) note_arrivals(moving, version);
  if (is_top) cover_staying(from.key, history);
  move_history(history.moving, from.key, to.key, node);
  take_sequence(restored);
  restored.mutable_entry()->set_node(node);
  restored.mutable_entry()->clear_superseded_us();
  index_content(to.key, restored);
  if (target) set_aside(to.key, *target);
  JournalEntry entry = journal_entry(tx_, step_, command.key(), JOURNAL_PUT, restored);
  TRY_OK(set_current(to, command.key(), target ? &*target : nullptr, &restored, std::move(entry)));
  if (is_top && !history.staying) {
    TRY(tree::Walk left, walk(tx_, bucket_, command.source()));
    TRY_OK(count_child(left, command.source(), 0, -1, marker));
  }
  return result;
}

Result<CommandResult> Tree::move(const MoveNode& command) {
  if (command.has_restored_marker()) return restore_buried(command);
  Moving moving;
  TRY(auto refusal, plan_move(command, moving));
  if (refusal) return *std::move(refusal);
  CommandResult result;
  TRY(*result.mutable_version(), tree::is_folder(command.key()) ? move_folder(command, moving) : move_file(command, moving));
  if (moving.from.last_number() == moving.to.last_number()) stamp(keys::rename_stamp(bucket_, moving.to.last_number()));
  return result;
}

Result<CommandResult> move_node(Transaction& tx, const Step& step, const MoveNode& command) {
  TRY(const bool in_bucket, takes_bucket(tx, command.bucket()));
  if (!in_bucket) return refuse(NO_SUCH_BUCKET);
  return Tree(tx, step, command.bucket(), command.keeps_folder()).move(command);
}

}  // namespace gabion::metadata::apply
