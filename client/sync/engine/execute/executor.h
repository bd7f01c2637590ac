// Executor carries out the planner's operations.
//
// Changes of the state alone are made at once. Jobs and changes of the folder wait for run(), which first commits their intents.
// Each of them is conditional on what the planner saw, so any order is safe and a failed one is simply planned again.
#pragma once

#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "client/sync/engine/execute/failures.h"
#include "client/sync/engine/guard/delete_guard.h"
#include "client/sync/engine/observe/scanner.h"
#include "client/sync/engine/plan/handover.h"
#include "client/sync/engine/plan/planner.h"
#include "client/sync/engine/ports.h"

namespace gabion::sync {

class Executor {
 public:
  Executor(Ports ports, Tree& tree, Scanner& scanner, Failures& failures, DeleteGuard& guard, Handover& handover,
           std::string device);

  // Whether an operation on the item has begun and not ended.
  bool is_busy(Key key) const { return running_.contains(key) || claimed_.contains(key); }
  bool is_idle() const { return running_.empty(); }
  bool is_reader() const { return ports_.feed.is_read_only(); }
  // Whether the operation would store something while the account is read-only.
  bool awaits_account(const Op& op) const;
  // Whether more jobs may start. Large files have a limit of their own, so that they never keep small work waiting.
  bool has_room() const;
  bool has_room_for(const Op& op) const;

  void prepare(const Op& op);
  // An error is final.
  Result<> run();

  // Takes the results of finished jobs. Returns whether one of them may have changed the server.
  bool collect();
  // Once the feed has been read after collect(): ends those jobs, and returns their items.
  std::vector<Key> release();
  // Stops the large transfers, and discards the downloaded files, that are not needed any more.
  void drop_unwanted_transfers();

 private:
  static constexpr std::size_t kQuestionsMax = 50;  // in one step

  struct Running {
    Job::Action action;
    bool is_large;
    Stamp stamp;          // of the file that is read
    std::string content;  // that is downloaded
    Op::Type type;
  };
  struct Download {
    std::string content;
    std::string digest;
    Staged staged;
  };
  struct LocalChange {
    Op::Type type;
    Key key;
    Place target;
    std::optional<Place> base_place;  // to put back if the change fails
  };

  bool is_downloaded(const Item& item) const;
  void take_over(Item item, Item moved);
  void change_state(const Op& op);
  void unsync(Item item);
  void bind(const Item& item, const Item& local);
  void mark_moved(Item file);
  void adopt(Item item, const Item& arrival);
  void ask_server(const Op& op);
  Result<> check_history(Item file, const Item& node);
  Result<> merge_git_index(Item index);
  void prepare_job(const Op& op);
  void describe_change(const Op& op, Item& item, Job& job);
  void describe_deletion(const Item& item, Job& job);
  void prepare_local_change(const Op& op);
  ItemPtr leaving_namesake(const Item& item) const;
  void apply(const LocalChange& change);
  Result<> change_folder(const LocalChange& change, Item& item);
  Result<> place_download(Item& item, const std::optional<Seen>& current, const Seen& parent);
  std::string free_name(Side side, const Item& item, Key parent, const std::string& label) const;
  void note_failure(const Running& job, const Item& item, const FinishedJob& done);
  void finish(const Running& job, const Item& before, JobOutput output);
  // Returns false if the planner is to undo the change.
  bool set_aside_forbidden(const Running& job, const Item& item);

  Ports ports_;
  Tree& tree_;
  Scanner& scanner_;
  Failures& failures_;
  DeleteGuard& guard_;  // of local deletions
  Handover& handover_;
  std::string device_;

  std::vector<Job> jobs_;
  std::vector<LocalChange> changes_;
  std::unordered_set<Key> claimed_;  // by changes_
  std::unordered_set<Key> blocked_;  // by a leaving_namesake()
  std::unordered_map<Key, Running> running_;
  std::size_t running_large_ = 0;
  std::size_t questions_ = 0;  // since the last run()
  std::vector<Key> finished_;
  std::vector<Key> refused_;  // moves, deletions and what is forbidden
  std::unordered_map<Key, Download> downloads_;
};

// When the file can be hashed: it has been left alone for a moment, and another write would change its modification time.
WallMicros settles_at(const Stamp& stamp, WallMicros now);

}  // namespace gabion::sync
