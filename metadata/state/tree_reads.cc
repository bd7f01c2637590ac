#include "metadata/state/tree_reads.h"

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "common/bytes.h"
#include "metadata/state/keys.h"
#include "metadata/state/listing.h"
#include "metadata/state/name_matcher.h"
#include "metadata/state/tree_feed.h"
#include "metadata/state/tree_rows.h"
#include "metadata/state/wire.h"

namespace gabion::metadata::reads {
namespace {

constexpr std::size_t kFoldersCachedMax = 10'000;
constexpr std::size_t kRowsPerSkippedFolder = 10;  // that could be scanned in the same time

Error no_such_node() { return {Errc::not_found, "no such file or folder"}; }

bool has_delete_marker(std::string_view value) {
  WireReader reader(value);
  for (Field field; reader.next(field) && field.number <= Version::kDeleteMarkerFieldNumber;) {
    if (field.number == Version::kDeleteMarkerFieldNumber) return field.value != 0;
  }
  return false;
}

// Answers one request from one snapshot.
class TreeReader {
 public:
  TreeReader(const KvStore& store, const TreeRequest& request, ReadMode mode)
      : store_(store.snapshot()),
        request_(request),
        disk_(request.bucket()),
        limit_(std::clamp(request.limit(), 1U, kTreePageMax)),
        get_([this, mode](Table table, std::string_view key) { return store_->get(table, key, mode); }) {}

  Result<TreePage> run() {
    if (!request_.within().empty()) TRY_OK(enter_top());
    TRY_OK(dispatch());
    if (request_.read() == TREE_TRASH && !page_.entries().empty()) TRY_OK(find_deleters(*store_, request_, page_));
    if (request_.with_stamps()) TRY_OK(add_stamps());
    return std::move(page_);
  }

  struct Folder {
    std::string node, path, deletion;
    bool is_live = true;
    bool is_visible = true;       // see TreeRequest.within
    std::uint64_t placement = 0;  // see TreePage
    WallMicros arrived = 0;       // below TreeRequest.within
  };

  // not_found if it is gone. Valid until the next call.
  Result<const Folder*> folder(std::uint64_t number) {
    if (folders_.size() > kFoldersCachedMax) folders_.clear();
    if (folders_.empty()) {
      folders_[tree::kRootFolder].is_visible = false;
      folders_[root_] = Folder();
    }
    std::vector<std::string> unknown;  // stored keys, from the folder upwards
    for (; !folders_.contains(number); number = tree::folder_in(unknown.back())) {
      TRY(Row key, get_(Table::other, keys::folder(disk_, number)));
      if (!key) return no_such_node();
      if (unknown.size() > tree::kPathMax || key->size() <= tree::kFolderDigits) return damaged_tree();
      unknown.push_back(*std::move(key));
    }
    const Folder* found = &folders_[number];
    for (auto key = unknown.rbegin(); key != unknown.rend(); ++key) {
      TRY(const auto row, tree::get_version(get_, keys::object_row(disk_, *key)));
      if (!row) return damaged_tree();
      const DiskEntry& entry = row->entry();
      found = &(folders_[entry.folder()] = {entry.node(), found->path + std::string(tree::name_in(*key)), entry.deletion(),
                                            tree::is_live(*row), found->is_visible, std::max(found->placement, row->sequence()),
                                            std::max(found->arrived, tree::arrival_below(*row, request_.within()))});
    }
    return found;
  }

 private:
  // From here on, paths and parents are those of the confined view.
  Result<void> enter_top() {
    TRY(const Row key, get_(Table::other, keys::node(disk_, request_.within())));
    if (!key) return no_such_node();
    TRY_OK(describe_node(*key, top_));
    root_path_ = top_.path();
    root_ = top_.version().entry().folder();
    if (!top_.state().is_folder()) {
      only_key_ = *key;
      root_ = tree::folder_in(*key);
      root_path_.resize(root_path_.size() - top_.state().name().size());
    }
    folders_.clear();
    return {};
  }

  Result<bool> is_visible(std::string_view key) {
    if (request_.within().empty()) return true;
    if (!only_key_.empty()) return key == only_key_;
    TRY(const Folder* const parent, folder(tree::folder_in(key)));
    return parent->is_visible;
  }

  // Neither what had ended before the share began or before it was moved there is shared, nor an earlier file of a shared
  // file's name.
  Result<bool> is_withheld(std::string_view key, const Version& row) {
    if (request_.within().empty()) return false;
    const DiskEntry& entry = row.entry();
    const WallMicros ended = tree::is_live(row) ? entry.superseded_us() : std::max(entry.ended_us(), row.modified_us());
    if (!only_key_.empty() && entry.node() != request_.within()) return true;
    if (ended == 0 || request_.since() == 0) return false;
    TRY(const Folder* const parent, folder(tree::folder_in(key)));
    return ended <= std::max({request_.since(), parent->arrived, tree::arrival_below(row, request_.within())});
  }

  Result<std::optional<Version>> first_shown_row(const std::string& key, bool may_be_deleted) {
    TRY(auto row, tree::get_version(get_, keys::object_row(disk_, key)));
    if (!row) return row;
    TRY(const bool withheld, is_withheld(key, *row));
    if (withheld || !(may_be_deleted || tree::is_live(*row))) row.reset();
    return row;
  }

  Result<void> dispatch() {
    switch (request_.read()) {
      case TREE_FIND: return find();
      case TREE_CHILDREN: return children(false);
      case TREE_DELETED: return children(true);
      case TREE_HISTORY: return history();
      case TREE_NODES: return nodes();
      case TREE_SEARCH: return search();
      case TREE_TRASH: return trash();
      case TREE_DIGEST: return digests();
      case TREE_CONTENT: return content();
      case TREE_CHANGES:
      case TREE_MOMENT:
      case TREE_ACTIVITY: return feed();
      case TREE_RESULT: return result();
      case TREE_NUMBERED: return numbered();
      default: return Error(Errc::invalid, "unknown kind of tree read");
    }
  }

  bool is_full() const {
    return static_cast<std::uint32_t>(page_.entries_size()) >= limit_ || bytes_ >= kTreePageBytesMax ||
           versions_seen_ >= kRowsScannedMax;
  }

  void end_page_after(std::string_view key) {
    page_.mutable_next()->set_number(tree::folder_in(key));
    page_.mutable_next()->set_text(std::string(tree::name_in(key)));
  }

  Result<void> describe(std::string_view key, Version row, TreeEntry& out) {
    TRY(const bool is_shown, is_visible(key));
    if (!is_shown) return no_such_node();
    TRY(const Folder* const parent, folder(tree::folder_in(key)));
    *out.mutable_state() = tree::state_of(key, parent->node, row);
    out.set_path(parent->path + std::string(tree::name_in(key)));
    bytes_ += 2 * out.path().size() + row.ByteSizeLong();
    *out.mutable_version() = std::move(row);
    return {};
  }

  Result<void> describe_node(std::string_view key, TreeEntry& out) {
    TRY(auto row, tree::get_version(get_, keys::object_row(disk_, key)));
    if (!row || key.size() <= tree::kFolderDigits) return damaged_tree();
    return describe(key, *std::move(row), out);
  }

  // A live file or folder comes before a deleted one, and the kind that the path names before the other.
  Result<void> find_by_path(bool may_be_deleted) {
    TRY(const tree::Walk walk, tree::walk(get_, disk_, root_path_ + request_.path()));
    if (walk.key.empty()) return no_such_node();
    std::string key = walk.key;
    TRY(auto row, first_shown_row(key, may_be_deleted));
    if (!row && !tree::is_folder(key)) {
      key.push_back('/');
      TRY(row, first_shown_row(key, may_be_deleted));
    }
    if (!row) return no_such_node();
    return describe(key, *std::move(row), *page_.mutable_subject());
  }

  Result<void> find_subject(bool may_be_deleted) {
    if (request_.has_node() ? request_.node().empty() : request_.path().empty()) {
      page_.mutable_subject()->mutable_state()->set_is_folder(true);
      return {};
    }
    if (!request_.has_node()) return find_by_path(may_be_deleted);
    TRY(const Row key, get_(Table::other, keys::node(disk_, request_.node())));
    if (!key) return no_such_node();
    return describe_node(*key, *page_.mutable_subject());
  }

  Result<void> find() {
    TRY_OK(find_subject(false));
    const NodeState& state = page_.subject().state();
    TRY(const Folder* const parent, folder(state.folder()));
    page_.set_placement(std::max(parent->placement, state.is_folder() ? state.revision() : 0));
    return {};
  }

  Result<void> numbered() {
    const std::string prefix = keys::node(disk_, request_.text());
    const auto rows = store_->iterate(Table::other, keys::successor(prefix));
    rows->seek(prefix);
    TRY_OK(rows->status());
    return rows->valid() ? describe_node(rows->value(), *page_.mutable_subject()) : no_such_node();
  }

  std::uint64_t number_of(const TreeEntry& entry) const {
    return entry.path().empty() ? root_ : entry.version().entry().folder();
  }

  Result<void> add_stamp(TreeEntry& entry) {
    if (!entry.state().is_folder()) return {};
    TRY(const Row stamp, get_(Table::other, keys::change_stamp(disk_, number_of(entry))));
    entry.set_stamp(stamp.value_or(""));
    return {};
  }

  Result<void> add_stamps() {
    TRY_OK(add_stamp(*page_.mutable_subject()));
    for (TreeEntry& entry : *page_.mutable_entries()) TRY_OK(add_stamp(entry));
    if (page_.subject().state().is_folder()) {
      TRY(const Row renamed, get_(Table::other, keys::rename_stamp(disk_, number_of(page_.subject()))));
      page_.set_renamed(renamed.value_or(""));
    }
    return read_feed(*store_, request_, top_, page_);
  }

  std::string subject_key() const {
    const NodeState& state = page_.subject().state();
    return tree::stored_key(state.folder(), state.name() + (state.is_folder() ? "/" : ""));
  }

  // Calls `visit` with the first row of each stored key that begins with `prefix`, after the request's position. It may move the
  // iterator within the key's rows.
  template <class Visit>
  Result<void> scan(const std::string& prefix, const std::string& after, Visit visit) {
    const bool is_single = !only_key_.empty();
    const auto rows = store_->iterate(
        Table::objects, is_single ? keys::row_after_object(disk_, only_key_) : keys::successor(keys::rows_from(disk_, prefix)));
    if (is_single && !after.empty()) return {};
    rows->seek(after.empty() ? keys::rows_from(disk_, is_single ? only_key_ : prefix) : keys::row_after_object(disk_, after));
    std::string row;  // the first of the last key, or else before all of a folder
    for (std::size_t seen = 0; rows->valid() && !page_.has_next(); ++seen) {
      if (is_full() || seen >= kRowsScannedMax) {
        end_page_after(keys::key_of_row(row).key);
        break;
      }
      row = rows->key();
      const std::string_view key = keys::key_of_row(row).key;
      if (key.size() <= tree::kFolderDigits) return damaged_tree();
      TRY(const bool is_shown, is_visible(key));
      if (!is_shown) {
        row = keys::object_row(disk_, tree::stored_key(tree::folder_in(key) + 1, {}));
        rows->seek(row);
        seen += kRowsPerSkippedFolder;
        continue;
      }
      TRY_OK(visit(key, *rows));
      skip_prefix(*rows, row);
    }
    return rows->status();
  }

  template <class Visit>
  Result<void> scan_disk(Visit visit) {
    const TreePosition& after = request_.after();
    return scan({}, request_.has_after() ? tree::stored_key(after.number(), after.text()) : std::string(), visit);
  }

  // Adds a deleted file with the version that its marker hides, or else the row itself. A lone marker is left out.
  Result<void> add_entry(std::string_view key, Version row, KvIterator& rows) {
    TRY(const bool withheld, is_withheld(key, row));
    if (withheld) return {};
    if (tree::is_folder(key) || !row.delete_marker()) return describe(key, std::move(row), *page_.add_entries());
    rows.next();
    if (!rows.valid() || keys::key_of_row(rows.key()).key != key || has_delete_marker(rows.value())) return {};
    Version hidden;
    TRY_OK(parse_row(rows.value(), hidden));
    return add_deleted(key, std::move(hidden), std::move(row));
  }

  Result<void> add_deleted(std::string_view key, Version hidden, Version marker) {
    for (const Version* const row : {&hidden, &marker}) {
      TRY(const bool withheld, is_withheld(key, *row));
      if (withheld) return {};
    }
    TreeEntry& entry = *page_.add_entries();
    TRY_OK(describe(key, std::move(hidden), entry));
    entry.mutable_state()->set_deleted(true);
    *entry.mutable_marker() = std::move(marker);
    return {};
  }

  Result<void> children(bool with_deleted) {
    TRY_OK(find_subject(with_deleted));
    if (!page_.subject().state().is_folder()) return with_deleted ? complete_deleted_file() : Result<void>();
    const std::string prefix = tree::stored_key(number_of(page_.subject()), {});
    return scan(prefix, request_.has_after() ? prefix + request_.after().text() : std::string(),
                [&](std::string_view key, KvIterator& rows) -> Result<void> {
                  if (!with_deleted && !tree::is_folder(key) && has_delete_marker(rows.value())) return {};
                  Version row;
                  TRY_OK(parse_row(rows.value(), row));
                  return with_deleted || tree::is_live(row) ? add_entry(key, std::move(row), rows) : Result<void>();
                });
  }

  // Describes a subject that is a deleted file as the trash does.
  Result<void> complete_deleted_file() {
    if (!page_.subject().state().deleted()) return {};
    const std::string key = subject_key();
    const auto rows = store_->iterate(Table::objects, keys::row_after_object(disk_, key));
    rows->seek(keys::object_row(disk_, key));
    if (rows->valid()) TRY_OK(add_entry(key, page_.subject().version(), *rows));
    if (page_.entries_size() != 0) page_.mutable_subject()->Swap(page_.mutable_entries(0));
    page_.clear_entries();
    return rows->status();
  }

  Result<void> history() {
    TRY_OK(find_subject(true));
    if (page_.subject().state().is_folder()) return {};
    const std::string key = subject_key();
    const auto rows = store_->iterate(Table::objects, keys::row_after_object(disk_, key));
    const std::uint64_t after = request_.after().number();
    rows->seek(after == 0 ? keys::object_row(disk_, key) : keys::version_row(disk_, key, after - 1));
    for (; rows->valid() && !is_full(); rows->next()) {
      Version row;
      TRY_OK(parse_row(rows->value(), row));
      TRY(const bool withheld, is_withheld(key, row));
      if (withheld) continue;
      TRY_OK(describe(key, std::move(row), *page_.add_entries()));
    }
    if (rows->valid()) page_.mutable_next()->set_number(page_.entries().rbegin()->state().revision());
    return rows->status();
  }

  Result<void> nodes() {
    TRY_OK(feed());
    return request_.within().empty() ? nodes_by_id() : nodes_by_folder();
  }

  static void keep_only_state(TreeEntry& entry) {
    entry.clear_path();
    const WallMicros stored = entry.version().modified_us();
    entry.clear_version();
    entry.mutable_version()->set_modified_us(stored);
  }

  Result<void> nodes_by_id() {
    const std::string prefix = keys::node(disk_, {});
    const auto rows = store_->iterate(Table::other, keys::successor(prefix));
    for (rows->seek(prefix + request_.after().text() + '\0'); rows->valid() && !is_full(); rows->next()) {
      TreeEntry& entry = *page_.add_entries();
      TRY_OK(describe_node(rows->value(), entry));
      keep_only_state(entry);
    }
    if (rows->valid()) page_.mutable_next()->set_text(page_.entries().rbegin()->state().node());
    return rows->status();
  }

  // A move between two pages can hide only the moved node itself, which the feed then has.
  Result<void> nodes_by_folder() {
    return scan_disk([&](std::string_view key, KvIterator& rows) -> Result<void> {
      Version row;
      TRY_OK(parse_row(rows.value(), row));
      if (!tree::is_live(row)) return {};
      TreeEntry& entry = *page_.add_entries();
      TRY_OK(describe(key, std::move(row), entry));
      keep_only_state(entry);
      return {};
    });
  }

  Result<void> search() {
    NameMatcher matcher(request_.text());
    return scan_disk([&](std::string_view key, KvIterator& rows) -> Result<void> {
      if (!matcher.matches(tree::name_in(key))) {
        if (!matcher.matched_partly()) return {};
        TRY(const Folder* const parent, folder(tree::folder_in(key)));
        if (!matcher.matches_rest(parent->path)) return {};
      }
      Version row;
      TRY_OK(parse_row(rows.value(), row));
      return tree::is_live(row) ? describe(key, std::move(row), *page_.add_entries()) : Result<void>();
    });
  }

  // A hidden row stands for what was deleted with it. It may also be left only as the parent of other items.
  Result<bool> stands_for_something(const Version& folder) {
    if (!tree::is_hidden(folder)) return true;
    std::vector<std::uint64_t> unread(1, folder.entry().folder());
    for (std::size_t seen = 0; !unread.empty();) {
      const std::string first = keys::rows_from(disk_, tree::stored_key(unread.back(), {}));
      unread.pop_back();
      const auto rows = store_->iterate(Table::objects, keys::successor(first));
      for (rows->seek(first); rows->valid(); skip_prefix(*rows, std::string(rows->key()))) {
        Version row;
        TRY_OK(parse_row(rows->value(), row));
        if (++seen == kRowsScannedMax) return true;
        if (row.entry().deletion() != folder.entry().deletion()) continue;
        if (!tree::is_hidden(row)) return true;
        unread.push_back(row.entry().folder());
      }
      TRY_OK(rows->status());
    }
    return false;
  }

  Result<void> add_if_trashed(std::string_view key, KvIterator& rows) {
    if (!has_delete_marker(rows.value())) return {};
    Version row;
    TRY_OK(parse_row(rows.value(), row));
    if (tree::is_live(row)) return {};
    TRY(const Folder* const parent, folder(tree::folder_in(key)));
    if (!parent->is_live && parent->deletion == row.entry().deletion()) return {};
    TRY(const bool is_item, stands_for_something(row));
    return is_item ? add_entry(key, std::move(row), rows) : Result<void>();
  }

  // Adds the file that a noncurrent marker has deleted. A move may have put versions of another file between the two.
  Result<void> add_buried(std::string_view key, Version marker) {
    const auto rows = store_->iterate(Table::objects, keys::row_after_object(disk_, key));
    rows->seek(keys::version_row(disk_, key, marker.sequence() - 1));
    for (std::size_t seen = 1; rows->valid() && seen < tree::kVersionsMovedMax; rows->next(), ++seen, ++versions_seen_) {
      Version row;
      TRY_OK(parse_row(rows->value(), row));
      if (row.entry().node() != marker.entry().node()) continue;
      return row.delete_marker() ? Result<void>() : add_deleted(key, std::move(row), std::move(marker));
    }
    return rows->status();
  }

  // Adds each node whose newest row at the key is a noncurrent marker. `rows` is at a noncurrent version, or behind the key.
  // A page can end here: its position is then the next version's sequence, and the path with a slash in front.
  Result<void> add_all_buried(std::string_view key, KvIterator& rows) {
    std::unordered_set<std::string> nodes;
    for (; rows.valid() && keys::key_of_row(rows.key()).key == key; rows.next(), ++versions_seen_) {
      if (nodes.empty()) {
        TRY(const auto current, tree::get_version(get_, keys::object_row(disk_, key)));
        if (!current) return damaged_tree();
        nodes.insert(current->entry().node());
      }
      Version row;
      TRY_OK(parse_row(rows.value(), row));
      if (is_full()) {
        page_.mutable_next()->set_number(row.sequence());
        TRY(const Folder* const parent, folder(tree::folder_in(key)));
        page_.mutable_next()->set_text(fmt::format("/{}{}", parent->path, tree::name_in(key)));
        break;
      }
      if (nodes.insert(row.entry().node()).second && row.delete_marker()) TRY_OK(add_buried(key, std::move(row)));
    }
    return rows.status();
  }

  Result<void> resume_buried() {
    TRY(const tree::Walk walk, tree::walk(get_, disk_, root_path_ + request_.after().text().substr(1)));
    if (walk.key.empty()) return Error(Errc::invalid, "a folder was moved or erased while the trash was listed");
    TRY(const bool is_shown, is_visible(walk.key));
    if (!is_shown) return {};
    const auto rows = store_->iterate(Table::objects, keys::row_after_object(disk_, walk.key));
    rows->seek(keys::version_row(disk_, walk.key, request_.after().number()));
    TRY_OK(add_all_buried(walk.key, *rows));
    if (!page_.has_next()) end_page_after(walk.key);
    return {};
  }

  Result<void> trash() {
    if (request_.after().text().starts_with('/')) return resume_buried();
    return scan_disk([&](std::string_view key, KvIterator& rows) -> Result<void> {
      const std::string current(rows.key());
      TRY_OK(add_if_trashed(key, rows));
      if (!request_.with_buried()) return {};
      if (rows.valid() && rows.key() == current) rows.next();
      return add_all_buried(key, rows);
    });
  }

  Result<void> digests() {
    const std::string prefix = keys::digests(disk_, request_.text());
    const auto rows = store_->iterate(Table::other, keys::successor(prefix));
    for (rows->seek(prefix); rows->valid() && !is_full(); rows->next()) {
      if (rows->key().size() != prefix.size() + tree::kNodeSize) break;  // the text is no whole digest
      TRY(const Row key, get_(Table::other, keys::node(disk_, rows->key().substr(prefix.size()))));
      if (!key) return damaged_tree();
      TRY(const bool is_shown, is_visible(*key));
      if (is_shown) TRY_OK(describe_node(*key, *page_.add_entries()));
    }
    return rows->status();
  }

  Result<void> content() {
    const NodeState& state = request_.state();
    std::uint64_t sequence = state.content();
    std::string key = tree::stored_key(state.folder(), state.name());
    TRY(const Row moved, get_(Table::other, keys::moved_content(disk_, state.content())));
    if (moved && moved->size() <= sizeof sequence + tree::kFolderDigits) return damaged_tree();
    if (moved) {
      sequence = load_be64(moved->data());
      key = moved->substr(sizeof sequence);
    }
    TRY(auto row, tree::get_version(get_, keys::version_row(disk_, key, sequence)));
    if (!row) {
      TRY(row, tree::get_version(get_, keys::object_row(disk_, key)));
    }
    if (!row || row->delete_marker() || row->entry().content() != state.content()) return {};
    TRY(const bool withheld, is_withheld(key, *row));
    if (withheld) return {};
    return describe(key, *std::move(row), *page_.add_entries());
  }

  Result<void> feed() {
    if (request_.read() == TREE_ACTIVITY) TRY_OK(find_subject(false));
    return read_feed(*store_, request_, top_, page_);
  }

  Result<void> result() {
    TRY(const Row row, get_(Table::other, keys::remembered(request_.text())));
    if (!row) return Error(Errc::not_found, "no command had this token");
    return parse_row(*row, *page_.mutable_result());
  }

  const std::unique_ptr<const KvStore> store_;
  const TreeRequest& request_;
  const BucketId disk_;
  const std::uint32_t limit_;
  const tree::GetRow get_;
  std::unordered_map<std::uint64_t, Folder> folders_;
  TreeEntry top_;  // of TreeRequest.within, as in the whole disk
  std::uint64_t root_ = tree::kRootFolder;
  std::string root_path_;
  std::string only_key_;  // stored, if `top_` is a file
  TreePage page_;
  std::size_t bytes_ = 0;
  std::size_t versions_seen_ = 0;  // in the search for buried files
};

}  // namespace

Result<TreePage> tree(const State& state, const TreeRequest& request, ReadMode mode) {
  if (!is_disk(request.bucket())) return Error(Errc::invalid, "the bucket is not a disk");
  if (!state.range.touches(request.bucket())) {
    return Error(Errc::moved, fmt::format("group {} does not have this disk", state.range.group));
  }
  if (request.path().find('\0') != std::string::npos) return no_such_node();
  const bool is_by_name = (request.read() != TREE_NODES || !request.within().empty()) && request.read() != TREE_CHANGES;
  if (is_by_name && request.after().text().find('\0') != std::string::npos) {
    return Error(Errc::invalid, "the position of a page is not a name");
  }
  return TreeReader(state.store, request, mode).run();
}

Result<std::optional<std::string>> path_of(const KvStore& store, BucketId disk, std::string_view stored_key) {
  if (stored_key.size() <= tree::kFolderDigits) return damaged_tree();
  TreeRequest request;
  request.set_bucket(disk);
  TreeReader reader(store, request, ReadMode::wait);
  const auto parent = reader.folder(tree::folder_in(stored_key));
  if (!parent && parent.error().code == Errc::not_found) return std::optional<std::string>();
  if (!parent) return parent.error();
  return std::optional((*parent)->path + std::string(tree::name_in(stored_key)));
}

}  // namespace gabion::metadata::reads
