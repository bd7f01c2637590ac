// Tree is the items of a Store as trees: paths, ancestors, and the edits that keep every item on the right queue.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "client/sync/files.h"
#include "client/sync/filter.h"
#include "client/sync/store.h"

namespace gabion::sync {

// Where an item is on one side, and whether that path is synced.
struct Location {
  enum class State {
    included,
    ignored,
    excluded,
    invalid,      // a name that no local folder may have
    unreachable,  // not below the root
  };
  State state = State::unreachable;
  bool inherited = false;  // the state is that of an ancestor
  std::string path;
};

// The item must have that side.
inline const Place& place_on(Side side, const Item& item) { return side == Side::local ? item.local->place : item.remote->place; }
inline bool has_side(Side side, const Item& item) {
  return side == Side::local ? item.local.has_value() : item.remote.has_value();
}

// The merge base of an item whose two sides agree.
Synced agreed_base(const Item& item);

// Whether the file's bytes differ from those of its merge base, or may.
bool is_edited(Side side, const Item& item);

// The item's node has left what is synced, or may have.
inline bool has_left(Hold hold) { return hold == Hold::moved_away || hold == Hold::vanished; }

// The ignore files of a subfolder, as the last scan of it has found them.
struct FolderRules {
  std::vector<std::string> files;
  std::shared_ptr<const Filter> filter;           // null: they cannot be read
  Stamp stamp = {};                               // of .gabionignore itself
  std::optional<TimePoint> unsettled_since = {};  // they have changed, and may change again
};

// One subfolder's filter, and where the paths below that folder begin in a whole path.
struct ScopedFilter {
  const Filter* filter = nullptr;
  std::size_t offset = 0;
};

// The ignore files of a folder above the synced subfolder.
struct OuterRules {
  std::string prefix;  // the subfolder's path from there, with a slash
  std::shared_ptr<const Filter> filter;
};

class Tree {
 public:
  // `top_id` is the node on the server that the root stands for. What is outside it counts as excluded.
  Tree(Store& store, const Filter& filter, std::string top_id, bool has_executable_bit);

  const std::string& top_id() const { return top_id_; }
  void set_outer_rules(std::vector<OuterRules> rules) { outer_rules_ = std::move(rules); }

  Store& store() const { return store_; }
  const Filter& filter() const { return filter_; }
  // Kept by key, so that they follow a move. The first scan fills them in.
  std::map<Key, FolderRules>& edit_folder_rules() {
    ++version_;
    return folder_rules_;
  }
  const std::map<Key, FolderRules>& folder_rules() const { return folder_rules_; }
  // Those of a local folder and of the folders above it.
  std::vector<ScopedFilter> filters_in(const ItemPtr& folder) const;
  // A subfolder's rules can only add to what is ignored.
  Verdict judge(const std::vector<ScopedFilter>& filters, std::string_view path, bool is_folder) const;
  // Grows with every change.
  std::uint64_t version() const { return version_; }

  ItemPtr get(Key key) const { return store_.get(key); }
  ItemPtr at(Side side, const Place& place) const { return store_.at(side, place); }
  ItemPtr find(Side side, std::string_view path) const;
  std::vector<Key> children(Side side, Key parent) const;
  bool has_children(Side side, Key parent) const;
  // From the item up to, but without, `top`.
  std::optional<std::vector<ItemPtr>> ancestors(Side side, const Item& item, Key top = kRoot) const;
  // Calls `visit` with all that is below a folder on one side.
  void for_below(Side side, Key folder, const std::function<void(const Item&)>& visit) const;
  // Whether `key` is `ancestor` or below it.
  bool is_within(Side side, Key key, Key ancestor) const;
  // Empty if the item is not below the root on that side.
  std::optional<std::string> path(Side side, const Item& item) const;
  std::optional<std::string> path_from(Key top, Side side, const Item& item) const;
  // The path in the disk of an item outside the synced subfolder, or of that subfolder.
  std::optional<std::string> outer_path(const Item& item) const;
  // The path in the disk of an item that is synced.
  std::string disk_path(const Item& item) const;
  Location locate(Side side, const Item& item) const;
  // The local path, or else the one on the server.
  std::string shown_path(const Item& item) const;
  // Empty if the item has no local path.
  std::optional<Seen> seen(const ItemPtr& item) const;
  // Those of the local file, with the server's executable bit if the folder has none.
  Attributes attributes_to_send(const Item& item) const;

  // Puts the item on the queue that its state calls for, or erases it if nothing is left of it.
  void save(Item item);
  // From now on, save() adds the keys of files to this set, unless it is null.
  void collect_saved_files(std::set<Key>* keys) { saved_files_ = keys; }
  // Returns its key.
  Key add(Item item);
  void set_queue(const Item& item, Queue queue);
  // Queues the children that are at rest.
  void wake_children(Side side, Key parent);
  // Gives `to` the local side of `from`, with its children. `to` keeps its merge base, and `from` is left without a local side.
  void transfer_local(const Item& from, Item to);
  // Makes the local side a new item, and returns its key.
  Key split_off_local(const Item& item);
  // Removes the local side of an item and of everything below it. With their merge base kept, they count as deleted.
  enum class Base { keep, drop };
  void drop_local(Key top, Base base);
  // Calls `edit` with every item but the root, and saves those that it changes.
  void edit_all(const std::function<void(Item&)>& edit);
  // The same with all that is below a folder on one side. `edit` must leave their places.
  void edit_below(Side side, Key folder, const std::function<void(Item&)>& edit);
  // Drops the merge base of every item on a queue of deletions, so that they are copied from the side that has them.
  void undo_deletions(Queue queue);

 private:
  // `length` is that of the folder's path.
  void add_filter(std::vector<ScopedFilter>& filters, Key folder, std::size_t length) const;

  Store& store_;
  const Filter& filter_;
  const std::string top_id_;
  const bool has_executable_bit_;  // the local folder
  std::set<Key>* saved_files_ = nullptr;
  std::vector<OuterRules> outer_rules_;
  std::map<Key, FolderRules> folder_rules_;
  std::uint64_t version_ = 0;
};

}  // namespace gabion::sync
