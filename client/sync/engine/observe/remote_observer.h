// RemoteObserver keeps the server's side of the tree: from a listing at first, and then from the change feed. The feed also
// confirms the client's own requests, so a lost response and a crash need no recovery of their own.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "client/sync/engine/guard/delete_guard.h"
#include "client/sync/engine/observe/known_bases.h"
#include "client/sync/engine/observe/lost_changes.h"
#include "client/sync/engine/observe/undone_scope.h"
#include "client/sync/engine/tree/tree.h"
#include "client/sync/feed.h"

namespace gabion::sync {

class RemoteObserver {
 public:
  RemoteObserver(Tree& tree, Feed& feed, DeleteGuard& guard, const Clock& clock, Flow flow);

  // Reads a few pages if there is anything new. Returns whether the tree has every change from before the call.
  Result<bool> observe();
  // The next observe() reads the feed even if the long poll has reported nothing.
  void expect_news() { expects_news_ = true; }
  bool is_listing() const { return is_listing_; }
  LostChanges& lost_changes() { return lost_changes_; }

 private:
  // A listing that takes the place of the feed after the cursor. It is applied at once, when it is complete.
  struct Comparison {
    std::string next_page, cursor;
    std::map<std::string, std::unique_ptr<RemoteNode>> nodes;  // by id; nullptr: the tree has it as it is
    // Then `nodes` is taken back to the restored state, and the feed continues from there.
    std::optional<RestorePoint> restore;
    std::string undone_to;                       // a cursor; empty until `nodes` is complete
    std::map<std::string, RemoteNode> restored;  // the nodes that have changed since the restore, as they were
    UndoneScope scope;                           // of RestorePoint::prefixes
  };

  Result<> read_listing();
  Result<> read_feed();
  Result<> read_comparison();
  Result<> finish_comparison(const Comparison& comparison);
  Result<> read_restored_states();
  Result<> finish_restore(Comparison& comparison);
  std::vector<RemoteNode> absent_from(const Comparison& comparison);
  void rebase(const std::vector<RemoteNode>& nodes, const RestorePoint& restore, const UndoneScope& scope);
  void list_again(FeedPage::Refusal refusal, bool is_restored);
  void withhold_unlisted();
  void abandon_listing();
  void note_return();
  void forget_server();
  bool is_another_disk();
  Result<> merge_with_foreign_disk();
  void note_if_earlier(const Item& item, const RemoteNode& node);
  void apply(const RemoteNode& node);
  void apply_deletion(Item item, const RemoteNode& node);
  void confirm_sent(Item& item, const Remote& remote);
  Key key_of_folder(const std::string& id);

  Tree& tree_;
  Feed& feed_;
  DeleteGuard& guard_;
  const Clock& clock_;
  const Flow flow_;
  std::string cursor_;  // empty until the listing is complete
  std::string next_page_;
  std::string listed_at_;  // the cursor of the listing's first page
  bool is_listing_;        // until the feed has been read to its end after the listing
  bool is_foreign_;        // the server has disowned the cursor, and the merge base is not dropped yet
  bool is_another_disk_ = false;
  std::set<Key> earlier_;  // the files of which a foreign disk has an earlier version
  std::optional<Comparison> comparison_;
  KnownBases known_bases_;
  LostChanges lost_changes_;
  bool expects_news_ = true;
  bool has_moved_away_ = false;  // any node, since the feed was last read to its end
};

}  // namespace gabion::sync
