// Scheduler walks the queued items in passes, a page in each step. It asks the planner about each and hands the operation to the
// executor, unless the item is busy, waits for a retry or needs the user's approval. Passes repeat until one changes nothing.
#pragma once

#include <map>
#include <vector>

#include "client/sync/engine/execute/executor.h"

namespace gabion::sync {

class Scheduler {
 public:
  struct Guards {
    DeleteGuard& remote;
    DeleteGuard& local;
  };

  // What a pass found that it could not do.
  struct Findings {
    Problems failures;
    Problems unsyncable;
    Problems withheld;
    Problems waiting;
    Problems blocked;  // by another item
    QueueSize lacking_room;
    std::vector<Key> withheld_keys;
    bool awaits_siblings = false;
    bool are_deletions_uncertain = false;  // some of what the guard counts may turn out to be moves or edits
    bool retries_soon = false;
    TimePoint retry_at = TimePoint::max();
  };

  Scheduler(Tree& tree, const Scanner& scanner, Executor& executor, Handover& handover, Failures& failures, Guards guards,
            const Clock& clock, const EngineOptions& options);

  // `finished` has the items whose jobs have ended. They come first, so that each goes through its steps without waiting for a
  // pass.
  void plan_page(const std::vector<Key>& finished);
  // For deletions that were made while the folder only downloaded.
  void undo_deletions(bool undoes) { undoes_deletions_ = undoes; }
  void request_pass() { is_requested_ = true; }
  // Files that were reported as constantly written get their full time to settle again.
  void restart_write_waits() { written_since_.clear(); }
  // TimePoint::max() if only a job or a change can bring new work.
  TimePoint next_page() const;
  bool is_done() const { return !is_in_pass_ && !is_pass_needed() && !last_.retries_soon; }
  std::uint64_t passes() const { return passes_; }
  bool awaits_siblings() const { return last_.awaits_siblings || current_.awaits_siblings; }
  bool are_deletions_uncertain() const { return last_.are_deletions_uncertain || current_.are_deletions_uncertain; }
  // Of the last complete pass.
  const Findings& findings() const { return last_; }

 private:
  bool is_pass_needed() const { return is_requested_ || tree_.version() != planned_version_; }
  void begin_pass();
  void end_pass();
  void schedule(Key key, Findings& findings);
  Flow flow_of(const Item& item);
  void note_inaction(const Item& planned, const Op& op, Findings& findings);
  // Returns whether the item should be planned again at once.
  bool dispatch(const Item& planned, const Op& op, Findings& findings);
  bool is_being_written(const Item& item, Findings& findings);
  bool awaits_repository(const Op& op);
  bool may_be_hidden(const Op& op, Findings& findings) const;
  // Before an operation that may end the evidence of a folder's move. Returns whether the operation can go ahead.
  bool settle_deletions_below(const Item& folder, Findings& findings);
  bool settle_local_move(const Item& folder, Findings& findings);
  // Likewise before a deletion, which a folder above the item may cancel.
  bool settle_folders_above(const Op& op, Findings& findings);
  bool is_held(const Op& op);

  Tree& tree_;
  const Scanner& scanner_;
  Executor& executor_;
  Handover& handover_;
  Failures& failures_;
  Guards guards_;
  const Clock& clock_;
  std::size_t page_size_;
  Flow flow_;

  bool undoes_deletions_ = false;
  bool is_requested_ = true;
  bool is_in_pass_ = false;
  bool are_guards_reviewed_ = false;                      // in this step
  std::optional<bool> is_git_arriving_;                   // likewise
  std::map<std::pair<Side, Key>, bool> settled_folders_;  // likewise: whether deletions below them can go ahead
  std::uint64_t planned_version_ = 0;
  std::size_t queue_ = 0;
  Key after_ = 0;
  Duration planning_time_{};
  TimePoint rests_until_;
  std::uint64_t passes_ = 0;
  std::map<Key, TimePoint> written_since_;  // files that have not settled
  struct Losses {
    std::size_t count = 0;
    TimePoint grown_at;
  };
  std::map<Key, Losses> losses_;  // the server's deletions below each folder that was moved here
  Findings current_;
  Findings last_;
};

}  // namespace gabion::sync
