#include "client/sync/engine/observe/scanner.h"

#include <algorithm>
#include <span>
#include <utility>

#include "client/sync/engine/rules/deletion_rule.h"
#include "client/sync/engine/rules/hold_rule.h"
#include "client/sync/engine/rules/move_rule.h"
#include "client/sync/names.h"
#include "common/aside_name.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

constexpr Duration kDebounce = std::chrono::milliseconds(100);
constexpr Duration kMissingGrace = std::chrono::milliseconds(700);
constexpr Duration kMissingGraceMax = std::chrono::seconds(10);
constexpr Duration kUnreadableRetry = std::chrono::seconds(30);
constexpr Duration kRulesSettle = std::chrono::seconds(1);
constexpr Duration kRescanInterval = std::chrono::hours(1);
constexpr Duration kRestMax = std::chrono::seconds(5);
constexpr std::size_t kEntriesPerStep = 20000;

bool is_same_entry(const Item& item, const Entry& entry) {
  return item.kind == entry.kind && item.local->skip == entry.skip && item.local->stamp.identity == entry.stamp.identity;
}

void set_stamp(Local& local, const Stamp& stamp) {
  if (local.stamp == stamp) return;
  const bool is_written = local.stamp.size != stamp.size || local.stamp.attributes.mtime_ns != stamp.attributes.mtime_ns;
  // These holds concern one version.
  if (is_written && (local.hold == Hold::forbidden || local.hold == Hold::left_out)) local.hold = Hold::none;
  local.digest.clear();
  local.history = History::unchecked;
  local.stamp = stamp;
}

// A save by rename keeps the hold and the key of a file that has no node.
void pass_on_marks(Tree& tree, const Local& former) {
  const ItemPtr next = tree.at(Side::local, former.place);
  if (!next || next->kind != Kind::file || next->synced) return;
  Item saved = *next;
  if (has_left(former.hold) || former.hold == Hold::earlier) saved.local->hold = former.hold;
  if (saved.local->kms_key.empty()) saved.local->kms_key = former.kms_key;
  tree.save(std::move(saved));
}

// The conflict copies come first, so that the file itself takes precedence.
Result<std::vector<std::string>> read_ignore_files(Files& files, const std::string& folder, const std::vector<Entry>& entries) {
  std::vector<std::string> texts;
  auto entry =
      std::ranges::lower_bound(entries, kSharedIgnoreFile, {}, [](const Entry& each) -> std::string_view { return each.name; });
  for (; entry != entries.end() && entry->name.starts_with(kSharedIgnoreFile); ++entry) {
    if (entry->kind != Kind::file || (entry->name != kSharedIgnoreFile && !is_conflict_name(entry->name))) continue;
    if (entry->stamp.size > kIgnoreFileBytesMax) return Error(Errc::too_large, "Its .gabionignore is larger than 256 KiB.");
    std::string text(entry->stamp.size, '\0');
    const auto read = [&]() -> Result<> {
      TRY(const auto reader, files.open({join_path(folder, entry->name), Kind::file, entry->stamp}));
      TRY_OK(reader->read(0, std::as_writable_bytes(std::span(text))));
      return reader->check_unchanged();
    }();
    if (!read) return Error(read.error().code, "Cannot read its .gabionignore. " + read.error().message);
    texts.insert(texts.begin(), std::move(text));
  }
  return texts;
}

}  // namespace

Scanner::Scanner(Tree& tree, GitActivity& git, Files& files, const Clock& clock, std::size_t swept_per_round)
    : tree_(tree),
      git_(git),
      files_(files),
      clock_(clock),
      swept_per_round_(swept_per_round),
      withholds_(tree.store().flag(Setting::withholds)),
      saves_(tree, clock) {
  for (const ItemPtr& item : tree_.store().queued(Queue::placing, 0, SIZE_MAX)) {
    const Placing& intent = *item->placing;
    if (item->kind == Kind::folder) placed_folders_[{intent.base.place.parent, intent.base.place.name}] = item->key;
    if (item->kind == Kind::file) placed_files_.emplace(intent.identity.inode, item->key);
  }
  round_began_ = round_ended_ = clock_.now();
  mark_everything();
}

void Scanner::mark(Key folder) {
  if (dirty_.empty()) dirty_since_ = clock_.now();
  dirty_.insert(folder);
}

void Scanner::mark_everything() {
  listed_.clear();
  round_.clear();
  sweep_.clear();
  is_in_round_ = false;
  reads_everything_ = true;
  everything_at_ = clock_.now();
  mark(kRoot);
}

bool Scanner::may_have_deletions_below(Key folder) const {
  const auto has_left = [&](const auto& missing) {
    const ItemPtr item = tree_.get(missing.first);
    return item && item->synced && tree_.is_within(Side::remote, item->key, folder);
  };
  return std::ranges::any_of(missing_, has_left) ||
         std::ranges::any_of(dirty_, [&](Key key) { return tree_.is_within(Side::local, key, folder); });
}

TimePoint Scanner::next_round() const {
  if (is_in_round_ || reads_everything_) return clock_.now();
  TimePoint due = sweep_.empty() ? everything_at_ + kRescanInterval : round_ended_;
  if (!dirty_.empty()) due = std::min(due, dirty_since_ + kDebounce);
  if (is_looking()) due = std::min(due, std::max(concludes_at_, round_ended_ + kDebounce));
  if (!unreadable_.empty()) due = std::min(due, round_ended_ + kUnreadableRetry);
  // A large folder that keeps changing must leave time for the transfers.
  return std::max(due, round_ended_ + std::min(2 * (round_ended_ - round_began_), kRestMax));
}

void Scanner::take_changes() {
  const LocalChanges changes = files_.take_changes();
  for (const Key folder : changes.folders) mark(folder);
  if (changes.everything) mark_everything();
}

Result<> Scanner::scan() {
  if (!is_in_round_) {
    const TimePoint now = clock_.now();
    take_changes();
    if (is_quiet()) checked_at_ = now;
    if (sweep_.empty() && clock_.now() >= everything_at_ + kRescanInterval) {
      sweep_.push_back(kRoot);
      everything_at_ = clock_.now();
    }
    if (!reads_everything_ && clock_.now() < next_round()) return {};
    begin_round();
  }
  for (std::size_t entries = 0; entries < kEntriesPerStep;) {
    if (round_.empty() && !resume_postponed()) {
      if (sweep_.empty() || swept_ >= swept_per_round_) return end_round();
      entries += sweep_next();
      continue;
    }
    const Key key = round_.back();
    round_.pop_back();
    entries += 1 + read(key);
  }
  return {};
}

std::size_t Scanner::sweep_next() {
  const Key key = sweep_.back();
  sweep_.pop_back();
  const std::uint64_t missing_before = went_missing_;
  const std::size_t entries = 1 + read(key);
  swept_ += entries;
  if (went_missing_ != missing_before) {
    mark_everything();
    begin_round();
    return entries;
  }
  // Those without an inode number are read with their parent.
  tree_.store().for_children(Side::local, key, [&](const ItemPtr& child) {
    if (child->kind == Kind::folder && child->local->stamp.identity.inode != 0) sweep_.push_back(child->key);
    return true;
  });
  return entries;
}

void Scanner::begin_round() {
  swept_ = 0;
  is_in_round_ = true;
  is_complete_ = true;
  unlisted_ = 0;
  round_began_ = clock_.now();
  is_first_scan_ = !tree_.has_children(Side::local, kRoot);
  for (const auto& [key, reason] : std::exchange(unreadable_, {})) dirty_.insert(key);
  // Folders have higher keys than their parents, unless they were moved.
  round_.assign(dirty_.rbegin(), dirty_.rend());
  dirty_.clear();
}

void Scanner::visit(Key folder) {
  if (listed_.insert(folder).second) round_.push_back(folder);
}

std::size_t Scanner::read(Key key) {
  const ItemPtr folder = tree_.get(key);
  postponed_.erase(key);
  if (!folder || !folder->local || folder->kind != Kind::folder) return 0;
  const std::optional<Seen> seen = tree_.seen(folder);
  if (!seen) {
    postponed_[key] = std::nullopt;
    return 0;
  }
  auto entries = files_.list(*seen, key);
  if (!entries && entries.error().code == Errc::conflict) {
    postponed_[key] = seen->path;
    return 0;
  }
  if (!entries && planted(Bug::sync_unreadable_is_empty)) entries = std::vector<Entry>();
  if (!entries) {
    unreadable_[key] = entries.error().message;
    unlisted_ = key;
    return 0;
  }
  listed_.insert(key);
  std::ranges::sort(*entries, {}, &Entry::name);
  if (key != kRoot) read_rules(key, seen->path, *entries);
  classify(folder, seen->path, *entries);
  withhold(key, seen->path, *entries);
  git_.note_listing(seen->path);
  reconcile(key, *entries);
  return entries->size();
}

void Scanner::read_rules(Key key, const std::string& folder, const std::vector<Entry>& entries) {
  Result<std::vector<std::string>> files = read_ignore_files(files_, folder, entries);
  if (files && files->empty() && !tree_.folder_rules().contains(key)) return;
  auto& known = tree_.edit_folder_rules();
  // While an editor saves the file, it is empty or absent for a moment. So its former rules stay for a second.
  if (const auto before = known.find(key);
      before != known.end() && before->second.filter && files && before->second.files != *files) {
    const TimePoint since = before->second.unsettled_since.value_or(clock_.now());
    before->second.unsettled_since = since;
    if (clock_.now() < since + kRulesSettle) return mark(key);
  }
  if (files && files->empty()) {
    known.erase(key);
    has_new_rules_ |= !reads_everything_;
    return;
  }
  FolderRules& rules = known[key];
  rules.unsettled_since.reset();
  const auto own = std::ranges::find(entries, kSharedIgnoreFile, &Entry::name);
  rules.stamp = own == entries.end() ? Stamp() : own->stamp;
  if (files && rules.filter && rules.files == *files) return;
  auto filter = files ? tree_.filter().of_subfolder(*files) : Result<std::unique_ptr<Filter>>(files.error());
  if (!filter) {
    rules.filter.reset();
    unreadable_[key] = filter.error().message + " Nothing new is uploaded from this folder.";
    return;
  }
  has_new_rules_ |= !reads_everything_;
  rules.files = *std::move(files);
  rules.filter = *std::move(filter);
}

void Scanner::classify(const ItemPtr& item, const std::string& folder, std::vector<Entry>& entries) const {
  const std::vector<ScopedFilter> filters = tree_.filters_in(item);
  std::string path = join_path(folder, "");
  const std::size_t prefix = path.size();
  for (Entry& entry : entries) {
    path.resize(prefix);
    path.append(entry.name);
    const Verdict verdict = tree_.judge(filters, path, entry.kind == Kind::folder);
    if (verdict == Verdict::clutter && entry.kind == Kind::file) {
      entry.skip = Skip::clutter;
    } else if (verdict == Verdict::clutter || verdict == Verdict::ignored) {
      entry.skip = Skip::ignored;
    } else if (!is_valid_name(entry.name)) {
      entry.skip = Skip::bad_name;
    }
    if (entry.skip != Skip::none) entry.kind = Kind::other;
    if (entry.kind != Kind::file && entry.skip != Skip::clutter) entry.stamp = {entry.stamp.identity, 0, 0, {}};
  }
}

// Both the entries and the known children are in the order of their names.
void Scanner::reconcile(Key folder, const std::vector<Entry>& entries) {
  std::vector<Key> left;
  std::vector<Local> marked;  // those of them that are files without a node
  std::vector<std::pair<Key, const Entry*>> written;
  std::vector<const Entry*> arrived;
  auto entry = entries.begin();
  tree_.store().for_children(Side::local, folder, [&](const ItemPtr& child) {
    const std::string& name = child->local->place.name;
    for (; entry != entries.end() && entry->name < name; ++entry) arrived.push_back(&*entry);
    if (entry == entries.end() || entry->name != name || !is_same_entry(*child, *entry)) {
      left.push_back(child->key);
      if (!child->remote && child->kind == Kind::file) marked.push_back(*child->local);
      return true;
    }
    if (child->local->stamp != entry->stamp) written.emplace_back(child->key, &*entry);
    // Without inode numbers, another folder of the same name cannot be told from this one.
    if (child->kind == Kind::folder && entry->stamp.identity.inode == 0) listed_.erase(child->key);
    if (child->kind == Kind::folder) visit(child->key);
    ++entry;
    return true;
  });
  for (; entry != entries.end(); ++entry) arrived.push_back(&*entry);

  if (saves_.hide(folder, entries, left, arrived)) mark(folder);
  for (const Key key : left) set_missing(key);
  for (const auto& [key, now] : written) {
    const ItemPtr before = tree_.get(key);
    if (!before) continue;
    Item item = *before;
    // Without an inode number, nothing shows whether this is the download. Bytes like those of the merge base prove nothing then.
    if (item.placing && item.synced && now->stamp.identity.inode == 0) item.synced->digest.clear();
    set_stamp(*item.local, now->stamp);
    tree_.save(std::move(item));
  }
  for (const Entry* arrival : arrived) attach(folder, *arrival);
  for (const Local& former : marked) pass_on_marks(tree_, former);
}

void Scanner::set_missing(Key key) {
  const ItemPtr before = tree_.get(key);
  if (!before) return;
  if (before->kind == Kind::other) return tree_.drop_local(key, Tree::Base::keep);
  ++went_missing_;
  Item item = *before;
  item.local->former_parent = std::exchange(item.local->place.parent, kMissing);
  missing_.erase(key);
  tree_.save(std::move(item));
}

ItemPtr Scanner::find_moved(Key folder, const Entry& entry) const {
  if (entry.kind == Kind::other || entry.stamp.identity.inode == 0) return nullptr;
  for (ItemPtr& candidate : tree_.store().with_inode(entry.stamp.identity.inode)) {
    if (!is_same_entry(*candidate, entry)) continue;
    // A file with several links may be in both places.
    if (!entry.has_other_links || !tree_.path(Side::local, *candidate)) return candidate;
    const std::optional<Seen> parent = tree_.seen(tree_.get(folder));
    if (parent && files_.has_one_link({join_path(parent->path, entry.name), entry.kind, entry.stamp})) return candidate;
  }
  return nullptr;
}

ItemPtr Scanner::find_placed(Key folder, const Entry& entry) const {
  if (entry.kind == Kind::folder && !placed_folders_.empty() && !find_moved(folder, entry)) {
    const auto found = placed_folders_.find({folder, entry.name});
    ItemPtr item = found != placed_folders_.end() ? tree_.get(found->second) : nullptr;
    return item && item->placing ? item : nullptr;
  }
  if (entry.kind != Kind::file || entry.stamp.identity.inode == 0) return nullptr;
  for (auto [found, end] = placed_files_.equal_range(entry.stamp.identity.inode); found != end; ++found) {
    ItemPtr item = tree_.get(found->second);
    if (item && item->placing && item->placing->identity == entry.stamp.identity) return item;
  }
  return nullptr;
}

bool Scanner::note_move(Item& item, const Place& place) {
  Place former = item.local->place;
  if (former.parent == kMissing) former.parent = item.local->former_parent;
  if (former == place) return false;
  // Without a merge base, a folder will not show that it was moved.
  if (!item.synced) spare_below(tree_, Side::local, item.key);
  // The client stopped before it could remove the entry, so the move is the user's.
  if (item.synced && !item.remote && item.synced->place == Place{0, former.name}) item.synced->place = former;
  // Programs and this client rename files too.
  const bool is_put_aside =
      former.parent == place.parent && (is_aside_name(former.name, place.name) || is_conflict_name(place.name));
  return is_withheld(item) && !is_put_aside;
}

void Scanner::attach(Key folder, const Entry& entry) {
  Item item;
  bool is_decided = false;
  if (const ItemPtr placed = find_placed(folder, entry)) {
    item = *placed;
    item.synced = std::exchange(item.placing, std::nullopt)->base;
    item.synced->local_attributes.mtime_ns = entry.stamp.attributes.mtime_ns;  // the file system may have rounded it
    tree_.wake_children(Side::remote, item.key);
  } else if (const ItemPtr moved = find_moved(folder, entry)) {
    if (tree_.is_within(Side::local, folder, moved->key)) {
      // The folder now contains its former ancestor, so what the tree has above it is out of date.
      for (ItemPtr above = tree_.get(folder); above && above->local; above = tree_.get(above->local->place.parent))
        mark(above->key);
      is_complete_ = false;
      return;
    }
    item = *moved;
    is_decided = note_move(item, {folder, entry.name});
  } else {
    item.key = tree_.store().new_key();
    item.kind = entry.kind;
  }
  if (!item.local) item.local = Local();
  item.local->place = {folder, entry.name};
  item.local->former_parent = 0;
  item.local->skip = entry.skip;
  set_stamp(*item.local, entry.stamp);
  if (entry.skip == Skip::withheld) {
    item.local->hold = Hold::unignored;
    tree_.store().set_flag(Setting::has_withheld, true);
  } else if (is_first_scan_ && entry.kind != Kind::other && !withheld_.text().empty() &&
             withheld_.has(tree_.shown_path(item), entry.stamp)) {
    item.local->hold = Hold::earlier;
  }
  const Key key = item.key;
  missing_.erase(key);
  if (item.kind == Kind::folder) visit(key);
  tree_.save(std::move(item));
  if (is_decided) release_below(tree_, key);
}

// Folders whose new path this round has found.
bool Scanner::resume_postponed() {
  for (const auto& [key, failed_path] : postponed_) {
    const ItemPtr folder = tree_.get(key);
    if (!folder || !folder->local || tree_.path(Side::local, *folder) != failed_path) round_.push_back(key);
  }
  return !round_.empty();
}

Result<> Scanner::end_round() {
  // If the drive was unmounted meanwhile, the round has read something else.
  if (!planted(Bug::sync_no_root_check)) TRY_OK(files_.check_root());
  saves_.keep_only(dirty_);
  for (const auto& [key, failed_path] : postponed_) {
    const ItemPtr folder = failed_path ? tree_.get(key) : nullptr;
    if (!folder) continue;
    is_complete_ = false;
    for (ItemPtr above = folder; above && above->local; above = tree_.get(above->local->place.parent)) mark(above->key);
  }

  std::vector<Key> missing;
  for (std::vector<Key> keys = tree_.children(Side::local, kMissing); !keys.empty();) {
    const ItemPtr item = tree_.get(keys.back());
    keys.pop_back();
    if (!item || !item->local || item->local->place.parent != kMissing) continue;
    if (!is_complete_ || !rebind(*item, keys)) missing.push_back(item->key);
  }
  round_ended_ = clock_.now();
  conclude(missing);
  if (is_complete_ && missing_.empty()) checked_at_ = round_began_;
  is_in_round_ = false;
  reads_everything_ = false;
  ++rounds_;
  const auto is_unsettled = [](const auto& rules) { return rules.second.unsettled_since.has_value(); };
  if (withholds_ && is_complete_ && !has_new_rules_ && unreadable_.empty() &&
      std::ranges::none_of(tree_.folder_rules(), is_unsettled)) {
    withholds_ = false;
    tree_.store().set_flag(Setting::withholds, false);
  }
  if (std::exchange(has_new_rules_, false)) mark_everything();
  take_changes();  // a folder must not follow a move before a deletion during the round is known
  return {};
}

// Entries that go missing one after the other, as in a recursive removal, are concluded together. The guard then sees all of
// them, and they become one item of the server's trash.
void Scanner::conclude(const std::vector<Key>& missing) {
  const auto earlier = std::exchange(missing_, {});
  if (is_complete_ && !first_complete_) first_complete_ = round_ended_;
  TimePoint oldest = round_ended_;
  TimePoint newest = first_complete_.value_or(round_ended_);
  for (const Key key : missing) {
    const auto known = earlier.find(key);
    const TimePoint since = missing_[key] = known == earlier.end() ? round_ended_ : known->second;
    oldest = std::min(oldest, since);
    newest = std::max(newest, since);
  }
  concludes_at_ = std::min(newest + kMissingGrace, oldest + kMissingGraceMax);
  const bool is_hasty = planted(Bug::sync_missing_at_once);
  if ((!is_complete_ || round_began_ < concludes_at_) && !is_hasty) return;
  drop_intents();
  for (const Key key : missing) {
    if (missing_[key] + kMissingGrace > round_began_ && !is_hasty) continue;
    missing_.erase(key);
    tree_.drop_local(key, Tree::Base::keep);
  }
}

// What a scan of everything has not found was never put in place.
void Scanner::drop_intents() {
  if (placed_files_.empty() && placed_folders_.empty()) return;
  placed_files_.clear();
  placed_folders_.clear();
  for (const ItemPtr& unplaced : tree_.store().queued(Queue::placing, 0, SIZE_MAX)) {
    Item item = *unplaced;
    item.placing.reset();
    tree_.save(std::move(item));
  }
}

bool Scanner::rebind(const Item& item, std::vector<Key>& missing) {
  const auto is_new = [&](const ItemPtr& other) { return other && other->kind == item.kind && !other->synced && !other->remote; };
  const auto is_unsyncable = [](const ItemPtr& other) {
    return other->queue == Queue::unsyncable || other->local->skip == Skip::withheld;
  };
  ItemPtr successor;
  bool is_skipped = false;
  if (item.local->stamp.identity.inode != 0) {
    for (ItemPtr& other : tree_.store().with_inode(item.local->stamp.identity.inode)) {
      if (other->local->stamp.identity != item.local->stamp.identity || !tree_.path(Side::local, *other)) continue;
      is_skipped |= is_unsyncable(other);
      if (is_new(other)) successor = std::move(other);
    }
  }
  if (!successor) successor = tree_.at(Side::local, {item.local->former_parent, item.local->place.name});
  is_skipped |= successor && successor->kind == Kind::other;
  is_skipped |= successor && successor->synced && has_left(successor->local->hold);
  is_skipped |= successor && item.kind == Kind::file && is_overruled_move(tree_, *successor);

  if (is_skipped && !planted(Bug::sync_skipped_is_deleted)) {
    // It is ignored now, or a symbolic link or what has left the disk has replaced it. The server keeps its copy.
    tree_.drop_local(item.key, Tree::Base::drop);
    return true;
  }
  // Without a place in the merge base, it may have been the client that took the entry away.
  if (!item.synced || item.synced->place.parent == 0 || !is_new(successor) || planted(Bug::sync_no_rebind)) return false;
  if (item.local->stamp.identity != successor->local->stamp.identity && !continues(tree_, item, *successor)) return false;
  if (item.kind == Kind::folder) {
    for (const Key child : tree_.children(Side::local, item.key)) {
      set_missing(child);
      missing.push_back(child);
    }
    mark(item.key);  // to be watched under this key
  }
  tree_.transfer_local(*successor, item);
  return true;
}

}  // namespace gabion::sync
