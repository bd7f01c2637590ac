// Scanner keeps the local side of the tree. A watch only says which folders to read; what they contain decides.
//
// It reads folders in rounds, and nothing is planned during one. An entry that has left its folder is *missing*, not deleted: it
// may be found in another folder by its identity, or an editor may put a new file in its place. Only a later round that had no
// such luck and read all it had to concludes that the entry is gone. A folder that cannot be read keeps its entries.
//
// The hourly sweep reads all folders again, a few in each round, so that transfers go on. If it finds an entry missing, events
// were lost, and that round reads everything.
//
// An entry that stops being ignored because the server has moved a folder or taken rules away is *withheld*: it stays here until
// the user includes or moves it.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "client/sync/engine/git/git_activity.h"
#include "client/sync/engine/observe/open_saves.h"
#include "client/sync/engine/observe/withheld.h"
#include "client/sync/engine/tree/tree.h"
#include "client/sync/files.h"

namespace gabion::sync {

class Scanner {
 public:
  Scanner(Tree& tree, GitActivity& git, Files& files, const Clock& clock, std::size_t swept_per_round);

  void mark(Key folder);
  void mark_everything();
  // Before a change that comes from the server and may uncover what is ignored below the folder.
  void withhold_below(Key folder);
  // The user includes all that is withheld at or below the item.
  void release(const Item& top);
  Withheld& withheld() { return withheld_; }
  const OpenSaves& saves() const { return saves_; }
  const GitActivity& git() const { return git_; }

  // Continues the round, or begins one if it is due. Fails if the root has gone away.
  Result<> scan();
  bool is_in_round() const { return is_in_round_; }
  // Whether the tree has everything that has been reported.
  bool is_quiet() const { return !is_in_round_ && dirty_.empty() && !is_looking(); }
  // The tree has all that was reported before this time, deletions included.
  TimePoint checked_at() const { return checked_at_; }
  bool has_read_everything() const { return !reads_everything_; }
  TimePoint next_round() const;
  std::uint64_t rounds() const { return rounds_; }
  // With the reason.
  const std::map<Key, std::string>& unreadable() const { return unreadable_; }
  // A folder that could not be listed, so that whatever seems deleted may be in it; null if there is none.
  ItemPtr unlisted_folder() const { return unlisted_ == 0 ? nullptr : tree_.get(unlisted_); }
  // Whether a deletion below the folder may have been reported, but is not concluded yet.
  bool may_have_deletions_below(Key folder) const;

 private:
  bool is_looking() const { return !missing_.empty() || !placed_files_.empty() || !placed_folders_.empty(); }
  std::vector<ItemPtr> skipped_below(Key key, Skip skip) const;
  void withhold(Key folder, const std::string& path, std::vector<Entry>& entries) const;
  void take_changes();
  void begin_round();
  // Returns the number of entries.
  std::size_t read(Key key);
  std::size_t sweep_next();
  void read_rules(Key key, const std::string& folder, const std::vector<Entry>& entries);
  void classify(const ItemPtr& item, const std::string& folder, std::vector<Entry>& entries) const;
  void reconcile(Key folder, const std::vector<Entry>& entries);
  void attach(Key folder, const Entry& entry);
  // Returns whether the move is a decision on withheld work.
  bool note_move(Item& item, const Place& place);
  ItemPtr find_placed(Key folder, const Entry& entry) const;
  ItemPtr find_moved(Key folder, const Entry& entry) const;
  void set_missing(Key key);
  void visit(Key folder);
  bool resume_postponed();
  Result<> end_round();
  void conclude(const std::vector<Key>& missing);
  void drop_intents();
  // Returns false if nothing has taken the place of the missing item. Adds the items that become missing by that.
  bool rebind(const Item& item, std::vector<Key>& missing);

  Tree& tree_;
  GitActivity& git_;
  Files& files_;
  const Clock& clock_;
  const std::size_t swept_per_round_;  // entries

  std::set<Key> dirty_;  // for the next round
  TimePoint dirty_since_;
  std::unordered_set<Key> listed_;  // and therefore watched
  std::map<Key, std::string> unreadable_;
  Key unlisted_ = 0;
  std::unordered_map<Key, TimePoint> missing_;  // since when
  TimePoint concludes_at_;                      // when the next round can decide on what is missing
  // The intents that an earlier process has left.
  std::multimap<std::uint64_t, Key> placed_files_;  // by inode, which a later download may have reused
  std::map<std::pair<Key, std::string>, Key> placed_folders_;

  std::optional<TimePoint> first_complete_;  // the end of the first round that read all it had to

  std::uint64_t rounds_ = 0;
  bool is_in_round_ = false;
  bool is_first_scan_ = false;  // the tree had no local side
  bool is_complete_ = true;
  bool has_new_rules_ = false;  // by which the folders below them have not been read
  bool reads_everything_ = true;
  bool withholds_;  // until a round has read all by the new rules; stored
  Withheld withheld_;
  OpenSaves saves_;
  std::deque<Key> round_;
  std::vector<Key> sweep_;
  std::size_t swept_ = 0;                                // in this round
  std::uint64_t went_missing_ = 0;                       // ever
  std::map<Key, std::optional<std::string>> postponed_;  // with the path that did not lead to the folder
  TimePoint round_began_;
  TimePoint round_ended_;
  TimePoint everything_at_;
  TimePoint checked_at_ = TimePoint::min();
};

}  // namespace gabion::sync
