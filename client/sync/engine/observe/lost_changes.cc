#include "client/sync/engine/observe/lost_changes.h"

#include <algorithm>
#include <utility>

#include "client/sync/engine/observe/undone_scope.h"
#include "client/sync/engine/rules/restore_rule.h"

namespace gabion::sync {
namespace {

bool is_resend(const Sent& sent) { return sent.change >= Sent::Change::create_again && sent.change <= Sent::Change::move_again; }

}  // namespace

LostChanges::LostChanges(Tree& tree, Feed& feed)
    : tree_(tree), feed_(feed), cursor_(tree.store().setting(Setting::lost_cursor)) {}

void LostChanges::begin(const std::string& cursor) {
  cursor_ = cursor;
  reviewed_.clear();
  tree_.store().set(Setting::lost_cursor, cursor_);
}

// Unlike an intent, the note lasts, and still applies to a conflict copy.
void LostChanges::add(const Synced& version) {
  if (!version.digest.empty()) tree_.store().set_note(Note::version_to_resend, version.digest, "1");
}

std::string LostChanges::lost_digest(const Item& item) const {
  if (item.kind != Kind::file) return {};
  for (const Sent& sent : item.sent) {
    if (is_resend(sent) && sent.change != Sent::Change::move_again) return sent.digest;
  }
  const std::string& digest = item.local->digest;
  const bool is_sent = (item.synced && item.synced->digest == digest) || (item.remote && item.remote->digest == digest);
  return is_sent || tree_.store().note(Note::version_to_resend, digest).empty() ? std::string() : digest;
}

std::vector<ItemPtr> LostChanges::unsent() const {
  std::vector<ItemPtr> items;
  for (const Queue queue : {Queue::changed, Queue::gone_locally, Queue::gone_remotely}) {
    for (const ItemPtr& item : tree_.store().queued(queue, 0, SIZE_MAX)) {
      if (item->local && (std::ranges::any_of(item->sent, is_resend) || !lost_digest(*item).empty())) items.push_back(item);
    }
  }
  return items;
}

Result<> LostChanges::review(const FeedPage& page) {
  if (!are_pending()) return {};
  TRY(const std::optional<RestorePoint> point, feed_.restore_point(cursor_));
  std::vector<std::string> prefixes;
  if (point && point->later == RestorePoint::Later::left_out) {
    prefixes = point->prefixes;
    if (prefixes.empty()) prefixes.emplace_back();
  }
  if (prefixes == reviewed_ && page.changed_by_restore.empty()) return {};
  if (!page.more) reviewed_ = prefixes;

  const std::vector<ItemPtr> items = unsent();
  UndoneScope scope;
  for (const RemoteNode& node : page.changes) scope.add_place(node);
  for (const ItemPtr& item : items) {
    for (const Sent& sent : item->sent) scope.add_place(tree_, *item, sent.place);
  }
  for (const std::string& id : page.changed_by_restore) {
    if (const ItemPtr item = tree_.store().with_id(id); item && item->kind == Kind::file) scope.add_node(id);
  }
  scope.resolve(tree_, prefixes);
  std::vector<std::string> digests;
  for (const ItemPtr& item : items) {
    if (scope.covers(*item)) leave_out_lost_change(tree_, *item, digests.emplace_back(lost_digest(*item)));
  }
  // The user may bring them back.
  for (const std::string& digest : digests) tree_.store().set_note(Note::version_to_resend, digest, "");
  return {};
}

void LostChanges::end_if_sent() {
  if (are_pending() && unsent().empty()) begin({});
}

}  // namespace gabion::sync
