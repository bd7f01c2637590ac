// A save by rename is *open* while the old file lies under a backup name and its own name is vacant. OpenSaves hides that step
// from the tree, and holds every operation on the file, so the finished save is merged as if no sync had come in between.
//
// The step may also be a plain rename. It is therefore shown after a few seconds, unless the server has changed the file. The
// name stays reserved for some minutes in either case. The records are kept in the Store. For the engine's thread.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "client/sync/engine/planner.h"

namespace gabion::sync {

class OpenSaves {
 public:
  static constexpr std::string_view kReason =
      "A program seems to be saving it here, as it was renamed to a backup name, so other changes to it wait for "
      "that save for up to five minutes. If there is none, run: gabion-sync include PATH";

  OpenSaves(Tree& tree, const Clock& clock);

  // Takes the open saves out of the differences between the tree and a folder's entries, which are sorted by name.
  void hide(Key folder, const std::vector<Entry>& entries, std::vector<Key>& left, std::vector<const Entry*>& arrived);
  // Ends the waits that are over, and stores the records. Returns the folders to read again.
  std::set<Key> review();
  // The user says that no save is open at or below the path. Returns whether one was.
  bool release(const std::string& path);

  // Whether the operation involves a file that is being saved, or would change its path.
  bool holds(const Item& planned, const Op& op) const;
  bool expects_file_at(const Place& place) const { return saves_.contains({place.parent, place.name}); }
  // Whether the operation would put something there.
  bool reserves_target(const Op& op) const;
  // The files that are being saved, and that the server has changed or that wait for a move.
  std::vector<ItemPtr> contested_files() const;
  // When the next of the short waits ends; TimePoint::max() if there is none.
  TimePoint next_review() const { return next_review_; }
  // Grows with every change.
  std::uint64_t version() const { return version_; }

 private:
  // The values are stored. A save that has ended is forgotten when its folder is read.
  enum class Stage : std::uint8_t { hidden, shown, ended };
  struct Save {
    Stage stage = Stage::hidden;
    WallMicros since = 0;
    std::string backup;
  };
  using Name = std::pair<Key, std::string>;

  bool is_hidden(const Item& item) const;
  Stage next_stage(const Name& name, const Save& save, Duration age) const;
  void store();

  Tree& tree_;
  const Clock& clock_;
  std::map<Name, Save> saves_;
  std::set<Key> stale_folders_;
  TimePoint next_review_ = TimePoint::max();
  std::uint64_t version_ = 0;
  std::uint64_t stored_version_ = 0;
};

}  // namespace gabion::sync
