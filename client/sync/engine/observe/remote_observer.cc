#include "client/sync/engine/observe/remote_observer.h"

#include <algorithm>
#include <utility>

#include "client/sync/engine/observe/disk_lineage.h"
#include "client/sync/engine/rules/deletion_rule.h"
#include "client/sync/engine/rules/hold_rule.h"
#include "client/sync/engine/rules/left_out_versions.h"
#include "client/sync/engine/rules/restore_rule.h"
#include "common/planted_bugs.h"

namespace gabion::sync {
namespace {

constexpr int kPagesPerStep = 8;

bool is_at(const Tree& tree, const RemoteNode& node, const Place& place) {
  const ItemPtr folder = node.parent == tree.top_id() ? tree.get(kRoot) : tree.store().with_id(node.parent);
  if (place.parent == kOutside) return node.parent == kRootId && node.name == place.name;
  return folder && place == Place{folder->key, node.name};
}

bool has_other_place(const Tree& tree, const RemoteNode& node) {
  const ItemPtr known = tree.store().with_id(node.id);
  return !node.deleted && known && known->remote && !is_at(tree, node, known->remote->place);
}

bool tells_of_loss(const FeedPage& page) {
  if (!page.restore) return page.refusal == FeedPage::Refusal::foreign;
  return page.restore->later == RestorePoint::Later::lost || !page.restore->prefixes.empty();
}

// A restored disk uses revisions again, and has other locators.
bool is_known_state(const Tree& tree, const RemoteNode& node) {
  const ItemPtr known = tree.store().with_id(node.id);
  if (node.deleted || !known || !known->remote) return false;
  const Remote& remote = *known->remote;
  if (remote.revision != node.revision || !is_at(tree, node, remote.place)) return false;
  return node.kind != Kind::file || (remote.attributes == node.attributes && remote.locator == node.locator);
}

// A listing does not tell which of its changes those are.
void note_hidden_restore(Tree& tree) {
  if (!tree.store().flag(Setting::hides_restore)) return;
  for (const ItemPtr& item : tree.store().queued(Queue::changed, 0, SIZE_MAX)) {
    if (item->remote) note_changed_by_restore(tree, item->id);
  }
  tree.store().set_flag(Setting::hides_restore, false);
}

// The feed also marks a file that has replaced another, whose change follows with the same content. That file has not left.
void unmark_replacing_moves(std::vector<RemoteNode>& changes) {
  for (std::size_t i = 0; i + 1 < changes.size(); ++i) {
    const RemoteNode& next = changes[i + 1];
    if (next.kind == Kind::file && !next.deleted && next.id != changes[i].id && next.content == changes[i].content)
      changes[i].moved_away = false;
  }
}

void note_vanished(Item& item) {
  if (item.local && item.local->hold == Hold::none) item.local->hold = Hold::vanished;
}

Error another_disk() {
  return {Errc::conflict,
          "The disk has none of the files that were synced, so it may be another one of the same name. To merge the folder "
          "with it, run \"gabion-sync remove\" and \"gabion-sync add\", without --on-demand."};
}

}  // namespace

RemoteObserver::RemoteObserver(Tree& tree, Feed& feed, DeleteGuard& guard, const Clock& clock, Flow flow)
    : tree_(tree),
      feed_(feed),
      guard_(guard),
      clock_(clock),
      flow_(flow),
      cursor_(tree.store().setting(Setting::cursor)),
      is_listing_(!tree.store().flag(Setting::is_listed)),
      is_foreign_(tree.store().flag(Setting::is_foreign)),
      lost_changes_(tree, feed) {}

Result<bool> RemoteObserver::observe() {
  if (!expects_news_ && !feed_.has_news(cursor_)) return true;
  expects_news_ = true;
  for (int page = 0; page < kPagesPerStep && expects_news_; ++page) {
    TRY_OK(comparison_ ? read_comparison() : cursor_.empty() ? read_listing() : read_feed());
  }
  if (expects_news_) return false;
  has_moved_away_ = false;
  // This begins the long poll from the new cursor, which must run while the caller waits.
  expects_news_ = feed_.has_news(cursor_);
  return true;
}

Result<> RemoteObserver::read_listing() {
  const bool is_first = next_page_.empty();
  auto page = list_present_disk(tree_.store(), feed_, std::exchange(next_page_, {}));
  if (!page) return std::move(page).error();
  if (is_first) {
    forget_server();
    listed_at_ = page->cursor;
  }
  for (const RemoteNode& node : page->nodes) apply(node);
  next_page_ = page->next;
  if (!next_page_.empty() && !planted(Bug::sync_plan_partial_listing)) return {};
  cursor_ = listed_at_;
  tree_.store().set(Setting::cursor, cursor_);
  return {};
}

Result<> RemoteObserver::read_feed() {
  TRY(FeedPage page, feed_.changes(cursor_));
  unmark_replacing_moves(page.changes);
  if (page.refusal == FeedPage::Refusal::foreign) TRY_OK(check_successor(tree_.store(), feed_, page.restore.has_value()));
  if (tells_of_loss(page)) lost_changes_.begin(cursor_);
  // After another restore of the same backup, an earlier version on the server may be one that this computer's edit never saw.
  if (page.restore) tree_.store().set_flag(Setting::has_diverged, !page.restore->is_complete && page.restore->prefixes.empty());
  if (page.restore && !is_listing_) tree_.store().set_flag(Setting::has_feed_gap, false);
  if (is_listing_ && page.restore && page.restore->later == RestorePoint::Later::left_out) abandon_listing();
  if ((page.refusal == FeedPage::Refusal::list_again || page.restore) && !is_listing_) {
    comparison_.emplace().restore = page.restore;
    return {};
  }
  if (page.refusal != FeedPage::Refusal::none) {
    if (page.hides_restore) tree_.store().set_flag(Setting::hides_restore, true);
    list_again(page.refusal, page.restore.has_value());
    return {};
  }
  if (!is_listing_) TRY_OK(lost_changes_.review(page));
  for (const std::string& id : page.changed_by_restore) remember_replaced(tree_, id);
  for (const RemoteNode& node : page.changes) apply(node);
  for (const std::string& id : page.changed_by_restore) note_changed_by_restore(tree_, id);
  if (page.cursor != cursor_) tree_.store().set(Setting::cursor, page.cursor);
  cursor_ = page.cursor;
  const bool keeps_bases = is_foreign_ && tree_.store().flag(Setting::is_restored);
  if (keeps_bases && !page.more) {
    TRY(const bool is_examined, known_bases_.advance(tree_, feed_));
    if (!is_examined) return {};
  }
  if (is_foreign_ && !page.more) TRY_OK(merge_with_foreign_disk());
  expects_news_ = page.more;
  if (is_listing_ && !page.more) {
    // A listing does not say why a node is absent, so it is no reason to delete the local copy, or to upload it.
    if (!keeps_bases) withhold_unlisted();
    note_hidden_restore(tree_);
    for (const Key key : tree_.children(Side::local, kMissing)) {
      const ItemPtr item = tree_.get(key);
      if (!item || !item->synced || item->remote) continue;
      Item unrelated = *item;
      unrelated.synced.reset();
      tree_.save(std::move(unrelated));
    }
    tree_.store().set_flag(Setting::is_listed, true);
    note_return();
    is_listing_ = false;
  }
  return {};
}

void RemoteObserver::withhold_unlisted() {
  for (const ItemPtr& absent : tree_.store().queued(Queue::gone_remotely, 0, SIZE_MAX)) {
    if (flow_ == Flow::add && absent->kind == Kind::file) continue;  // it was added, and stays at rest
    Item item = *absent;
    item.synced.reset();
    note_vanished(item);
    tree_.save(std::move(item));
  }
}

// The merge after a listing would upload what was left out. That listing may be of a disk that had the name meanwhile, so the
// merge base stands in for what the server had.
void RemoteObserver::abandon_listing() {
  tree_.edit_all([](Item& item) {
    if (!item.synced) return;
    const Synced& base = *item.synced;
    item.remote = Remote{base.place, {}, base.content, base.digest, 0, base.remote_attributes};
  });
  is_listing_ = is_foreign_ = false;
  tree_.store().set_flag(Setting::is_listed, true);
  tree_.store().set_flag(Setting::is_foreign, false);
}

void RemoteObserver::list_again(FeedPage::Refusal refusal, bool is_restored) {
  if (refusal == FeedPage::Refusal::foreign && !planted(Bug::sync_trust_restored_server)) {
    is_foreign_ = true;
    tree_.store().set_flag(Setting::is_foreign, true);
    tree_.store().set_flag(Setting::is_restored, is_restored);
  }
  is_listing_ = true;
  cursor_.clear();
  tree_.store().set(Setting::cursor, cursor_);
  tree_.store().set_flag(Setting::is_listed, false);
}

// After a failure or a refusal, the old cursor tells what to do next.
Result<> RemoteObserver::read_comparison() {
  if (!comparison_->undone_to.empty()) return read_restored_states();
  Comparison comparison = *std::exchange(comparison_, std::nullopt);
  const auto add = [&](const RemoteNode& node) {
    const bool is_known = is_known_state(tree_, node);
    comparison.nodes[node.id] = is_known ? nullptr : std::make_unique<RemoteNode>(node);
    if (!is_known && comparison.restore) comparison.scope.add_place(node);
  };
  if (comparison.cursor.empty() || !comparison.next_page.empty()) {
    TRY(const ListingPage page, list_present_disk(tree_.store(), feed_, comparison.next_page));
    std::ranges::for_each(page.nodes, add);
    if (comparison.cursor.empty()) comparison.cursor = page.cursor;
    comparison.next_page = page.next;
  } else {
    TRY(const FeedPage page, feed_.changes(comparison.cursor));
    if (page.refusal != FeedPage::Refusal::none) return {};
    std::ranges::for_each(page.changes, add);
    comparison.cursor = page.cursor;
    if (!page.more) {
      if (!comparison.restore) return finish_comparison(comparison);
      if (comparison.restore->cursor.empty()) return finish_restore(comparison);
      comparison.undone_to = comparison.restore->cursor;
    }
  }
  comparison_ = std::move(comparison);
  return {};
}

Result<> RemoteObserver::finish_comparison(const Comparison& comparison) {
  // An absent node is a deleted one only if the server has not been put back meanwhile.
  TRY(const FeedPage check, feed_.changes(cursor_));
  if (check.refusal != FeedPage::Refusal::list_again) return {};
  // Their order is unknown, and a deletion must not seem to have known of a move.
  for (const RemoteNode& node : absent_from(comparison)) {
    apply(node);
    const ItemPtr absent = tree_.store().with_id(node.id);
    if (!absent || !can_be_left_behind(*absent, flow_)) continue;
    Item item = *absent;
    note_vanished(item);
    tree_.save(std::move(item));
  }
  for (const auto& [id, node] : comparison.nodes) {
    if (node && node->deleted) apply(*node);
  }
  for (const auto& [id, node] : comparison.nodes) {
    if (!node || node->deleted) continue;
    apply(*node);
    if (check.hides_restore) note_changed_by_restore(tree_, id);
  }
  cursor_ = comparison.cursor;
  tree_.store().set(Setting::cursor, cursor_);
  return {};
}

std::vector<RemoteNode> RemoteObserver::absent_from(const Comparison& comparison) {
  std::vector<RemoteNode> gone;
  tree_.edit_all([&](const Item& item) {
    if (!item.remote || comparison.nodes.contains(item.id)) return;
    gone.emplace_back().id = item.id;
    gone.back().deleted = true;
  });
  return gone;
}

Result<> RemoteObserver::read_restored_states() {
  Comparison comparison = *std::exchange(comparison_, std::nullopt);
  TRY(const FeedPage page, feed_.states_before(comparison.undone_to));
  if (page.refusal == FeedPage::Refusal::foreign) return {};
  if (page.refusal != FeedPage::Refusal::none) {
    tree_.store().set_flag(Setting::has_feed_gap, true);
    comparison.restore->cursor.clear();
    return finish_restore(comparison);
  }
  for (const RemoteNode& node : page.changes) {
    comparison.restored.try_emplace(node.id, node);
    comparison.scope.add_place(node);
  }
  comparison.undone_to = page.cursor;
  if (page.more) {
    comparison_ = std::move(comparison);
    return {};
  }
  for (auto& [id, node] : comparison.restored) comparison.nodes[id] = std::make_unique<RemoteNode>(std::move(node));
  comparison.cursor = comparison.restore->cursor;
  return finish_restore(comparison);
}

Result<> RemoteObserver::finish_restore(Comparison& comparison) {
  const RestorePoint& restore = *comparison.restore;
  // Without the restored state, a lost change cannot be told from one that was made since.
  if (restore.later == RestorePoint::Later::lost && restore.cursor.empty()) {
    list_again(FeedPage::Refusal::foreign, true);
    return {};
  }
  std::erase_if(comparison.nodes, [](const auto& entry) { return entry.second && entry.second->deleted; });
  std::vector<RemoteNode> nodes = absent_from(comparison);
  const auto is_known = [&](const auto& entry) { return tree_.store().with_id(entry.first) != nullptr; };
  if (!restore.is_complete && !nodes.empty() && std::ranges::none_of(comparison.nodes, is_known)) return another_disk();
  tree_.edit_all([](Item& item) { item.sent.clear(); });
  for (auto& [id, node] : comparison.nodes) {
    if (node) nodes.push_back(std::move(*node));
  }
  if (!restore.prefixes.empty()) {
    // Without the changes since the loss, a node that has moved may have been anywhere.
    for (const RemoteNode& node : nodes) {
      if (restore.cursor.empty() && has_other_place(tree_, node)) comparison.scope.add_node(node.id);
    }
    comparison.scope.resolve(tree_, restore.prefixes);
  }
  rebase(nodes, restore, comparison.scope);
  if (!restore.prefixes.empty() && restore.cursor.empty()) {
    list_again(FeedPage::Refusal::foreign, true);  // for the lost changes
    return {};
  }
  note_return();
  cursor_ = comparison.cursor;
  tree_.store().set(Setting::cursor, cursor_);
  return {};
}

// Paths are known only while the tree has a whole state.
void RemoteObserver::rebase(const std::vector<RemoteNode>& nodes, const RestorePoint& restore, const UndoneScope& scope) {
  using enum RestorePoint::Later;
  std::vector<std::pair<ItemPtr, std::optional<std::string>>> known;
  known.reserve(nodes.size());
  for (const RemoteNode& node : nodes) {
    const ItemPtr item = tree_.store().with_id(node.id);
    known.emplace_back(item, item ? tree_.path(Side::remote, *item) : std::nullopt);
  }
  for (const RemoteNode& node : nodes) apply(node);
  std::vector<std::string> undeleted;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const auto& [before, path] = known[i];
    const ItemPtr after = tree_.store().with_id(nodes[i].id);
    const RestorePoint::Later later = restore.prefixes.empty() || scope.covers(nodes[i].id) ? restore.later : lost;
    if (later == left_out && path && before->kind == Kind::file) {
      const bool is_same = after && tree_.path(Side::remote, *after) == path && after->remote->content == before->remote->content;
      if (!is_same) remember_left_out(tree_.store(), *path, *before->remote);
    }
    if (!after) continue;
    if (later != none) note_restored_rules(tree_, *after);
    if (later == lost && restore.cursor.empty()) continue;
    if (later == lost && !before) undeleted.push_back(nodes[i].id);
    if (!before || !before->remote || !after->synced) continue;
    Item item = *after;
    rebase_on_restore(item, *before->remote, later, clock_.wall());
    // This is the present state, so the node may have left after the restore.
    if (!item.remote && restore.cursor.empty()) note_vanished(item);
    if (is_lost_node(item) || std::ranges::any_of(item.sent, &Sent::updates)) {
      remember_lost(tree_.store(), *after->synced);
      lost_changes_.add(*after->synced);
    }
    if (item != *after) tree_.save(std::move(item));
  }
  for (const std::string& id : undeleted) delete_again_if_replaced(tree_, id);
}

void RemoteObserver::note_return() { tree_.store().set_flag(Setting::have_nodes_returned, true); }

void RemoteObserver::forget_server() {
  known_bases_ = {};
  earlier_.clear();
  is_another_disk_ = false;
  tree_.edit_all([&](Item& item) {
    item.remote.reset();
    item.placing.reset();
    if (is_foreign_) item.sent.clear();
  });
}

// Node ids are random, and survive a snapshot and a backup.
bool RemoteObserver::is_another_disk() {
  bool was_synced = false, has_synced_node = false;
  tree_.edit_all([&](const Item& item) {
    was_synced |= item.synced.has_value();
    has_synced_node |= item.synced && (item.remote || known_bases_.contains(item.key));
  });
  return was_synced && !has_synced_node;
}

// The disk may have gone back in time. Its older files must not count as edits, so the merge base goes.
Result<> RemoteObserver::merge_with_foreign_disk() {
  is_another_disk_ = is_another_disk_ || is_another_disk();
  if (is_another_disk_ && !planted(Bug::sync_fill_other_disk)) {
    return another_disk();
  }
  const bool is_restored = tree_.store().flag(Setting::is_restored);
  const bool has_gap = tree_.store().flag(Setting::has_feed_gap);
  if (is_restored && tree_.store().flag(Setting::has_diverged)) earlier_.clear();
  tree_.edit_all([&](Item& item) {
    if (is_restored) note_restored_rules(tree_, item);
    if (known_bases_.contains(item.key)) return forget_reused_content(item);
    if (item.synced && (!item.remote || item.remote->digest != item.synced->digest)) lost_changes_.add(*item.synced);
    if (is_restored && item.synced) remember_lost(tree_.store(), *item.synced);
    if (is_restored && has_two_parents(item)) return mark_overtaken(item);  // it must not return to the folder that it has left
    const std::optional<Synced> base = std::exchange(item.synced, std::nullopt);
    if (is_restored && base && !item.remote) {
      if (has_gap) return note_vanished(item);
      return expect_lost_node(item, *base, clock_.wall());
    }
    if (!base || !earlier_.contains(item.key) || !item.remote) return;
    if (const auto path = tree_.path(Side::local, item); !path || path != tree_.path(Side::remote, item)) return;
    // The local file then counts as an edit of the server's.
    const Remote& remote = *item.remote;
    item.synced = Synced{Place(), remote.content, remote.digest, remote.attributes, remote.attributes};
  });
  known_bases_ = {};
  earlier_.clear();
  is_foreign_ = false;
  tree_.store().set_flag(Setting::is_foreign, false);
  return {};
}

// Both the server's clock and that of its writer put it before the version that was last synced.
void RemoteObserver::note_if_earlier(const Item& item, const RemoteNode& node) {
  earlier_.erase(item.key);
  if (!is_foreign_ || !item.synced || node.kind != Kind::file || node.stored_us <= 0) return;
  const std::int64_t synced_ns = item.synced->remote_attributes.mtime_ns;
  if (node.attributes.mtime_ns < synced_ns && node.stored_us < synced_ns / 1000) earlier_.insert(item.key);
}

// In a listing, a node may come before its folder.
Key RemoteObserver::key_of_folder(const std::string& id) {
  if (id == tree_.top_id()) return kRoot;
  if (id == kRootId) return kOutside;
  if (const ItemPtr folder = tree_.store().with_id(id)) return folder->key;
  Item folder;
  folder.key = tree_.store().new_key();
  folder.id = id;
  folder.kind = Kind::folder;
  tree_.set_queue(folder, Queue::none);
  return folder.key;
}

void RemoteObserver::apply_deletion(Item item, const RemoteNode& node) {
  if (node.id == tree_.top_id()) tree_.store().set_flag(Setting::is_top_moved_away, node.moved_away);
  has_moved_away_ |= node.moved_away;
  const bool is_handed_over = node.moved_away && find_sent(item, Sent::Change::move_out) != nullptr;
  if (is_handed_over || find_sent(item, Sent::Change::remove) != nullptr) {
    tree_.store().record({clock_.wall(), Event::What::deleted_remotely, tree_.shown_path(item), {}});
    if (item.queue == guard_.queue()) guard_.count_deletion(item);
    // If it has come back meanwhile, it is a new file.
    if (!planted(Bug::sync_trust_own_delete)) item.synced.reset();
  }
  if (node.moved_away && item.synced && item.local && can_be_left_behind(item, flow_)) item.local->hold = Hold::moved_away;
  if (is_overtaken(item)) note_vanished(item);
  item.remote.reset();
  item.sent.clear();
  tree_.save(std::move(item));
}

void RemoteObserver::apply(const RemoteNode& node) {
  if (node.id.empty() || node.id == kRootId || (node.parent.empty() && !node.deleted)) return;
  const Key parent = node.deleted ? 0 : key_of_folder(node.parent);
  const ItemPtr known = tree_.store().with_id(node.id);
  Item item = known ? *known : Item();
  if (node.deleted) return known ? apply_deletion(std::move(item), node) : void();
  if (known && known->kind != node.kind) {
    item.remote.reset();
    item.synced.reset();
    item.placing.reset();
    item.sent.clear();
    tree_.save(std::exchange(item, Item()));
  }

  Remote remote{{parent, node.name}, node.revision, {}, {}, 0, {}};
  if (node.kind == Kind::file) {
    remote.content = node.content;
    remote.digest =
        node.digest.empty() && item.remote && item.remote->content == node.content ? item.remote->digest : node.digest;
    remote.size = node.size;
    remote.locator = node.locator;
    remote.kms_key = node.kms_key;
    remote.attributes = node.attributes;
  }
  if (item.remote == remote) return;
  if (item.key == 0) item.key = tree_.store().new_key();
  if (item.synced && !item.remote && !is_listing_) note_return();
  note_if_earlier(item, node);
  is_another_disk_ = is_another_disk_ && !item.synced;
  item.id = node.id;
  item.kind = node.kind;
  if (!item.remote || item.remote->revision != remote.revision) confirm_sent(item, remote);
  // Without a merge base, the folder will not show that it was moved.
  if (!item.synced && item.remote && item.remote->place != remote.place) spare_below(tree_, Side::remote, item.key);
  item.remote = std::move(remote);
  const bool may_be_back = has_moved_away_ && !item.local && !item.synced;
  tree_.save(std::move(item));
  if (const ItemPtr saved = may_be_back ? tree_.store().with_id(node.id) : nullptr) reclaim_if_back(tree_, *saved);
}

// Every request names the revision that it changes. So one of them made this revision, or none, and the others will fail.
void RemoteObserver::confirm_sent(Item& item, const Remote& remote) {
  if (find_sent(item, Sent::Change::move_in) != nullptr) return;  // its versions arrive one by one: see Handover
  std::vector<Sent> requests = std::exchange(item.sent, {});
  for (const Sent& sent : requests) review_lost_move(item, sent, remote);
  // The same bytes may have been sent with different attributes.
  std::ranges::partition(requests, [&](const Sent& sent) { return sent.attributes == remote.attributes; });
  // A listing can show a new node only after somebody has moved it.
  const bool is_moved = std::ranges::count(requests, remote.place, &Sent::place) == 0;
  for (const Sent& sent : requests) {
    const Synced base{remote.place, remote.content, sent.digest, sent.attributes, sent.attributes};
    // A change of the attributes alone leaves the content's id.
    const bool is_written = !item.remote || item.remote->content != remote.content ||
                            (item.remote->attributes != remote.attributes && sent.attributes == remote.attributes);
    const bool has_content = remote.digest == sent.digest && is_written;
    Event event{clock_.wall(), Event::What::uploaded, {}, {}};
    if (sent.creates() && !item.synced && has_content && (remote.place == sent.place || is_moved)) {
      item.synced = base;
      item.synced->place = sent.place;
    } else if (sent.updates() && item.synced && has_content) {
      Place place = std::move(item.synced->place);
      item.synced = base;
      item.synced->place = std::move(place);
    } else if (sent.change == Sent::Change::move && item.synced && remote.place == sent.place) {
      if (!is_listing_ && is_displaced(Side::local, item)) spare_below(tree_, Side::local, item.key);
      item.synced->place = sent.place;
      event.what = Event::What::moved_remotely;
      event.former_path = tree_.path(Side::remote, item).value_or("");
    } else {
      continue;
    }
    event.path = tree_.shown_path(item);
    return tree_.store().record(event);
  }
  for (const Sent& sent : requests) review_lost_content(item, sent, remote);
}

}  // namespace gabion::sync
