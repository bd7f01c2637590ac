#include "client/sync/engine/rules/restore_rule.h"

#include <algorithm>
#include <utility>

#include "client/sync/engine/rules/deletion_rule.h"
#include "client/sync/engine/rules/left_out_versions.h"
#include "client/sync/names.h"
#include "client/sync/source.h"

namespace gabion::sync {
namespace {

void set_fate(Synced& base, Synced::Fate fate) {
  base.fate = fate;
  base.content.clear();
}

// A restored disk uses the content ids of lost versions again.
bool has_bytes_of(const std::optional<Remote>& restored, const std::string& content, const std::string& digest) {
  if (!restored) return false;
  const auto is_real = [](const std::string& text) { return !text.empty() && !is_stand_in(text); };
  return is_real(digest) && is_real(restored->digest) ? digest == restored->digest : content == restored->content;
}

// The intent keeps the node's id, and recognizes the change if another computer sends it first.
void expect_resend(Item& item, Sent::Change change, WallMicros now) {
  const Synced& base = *item.synced;
  if (item.local) item.sent.push_back({change, base.place, base.digest, base.remote_attributes, now});
}

// Copies that are made at the same time have the same name and bytes, so they become one too.
Op share_conflict_copy(const Tree& tree, Op op) {
  const Local& file = *op.item->local;
  op.name = tree.store().note(Note::lost_version, file.digest);
  if (op.name.empty()) return op;
  const ItemPtr copy = tree.at(Side::remote, {file.place.parent, labelled_name(file.place.name, false, op.name)});
  if (copy && copy->remote->digest == file.digest && (copy->local || !copy->synced)) op.type = Op::Type::delete_locally;
  return op;
}

Synced base_of(const Remote& remote) {
  return {remote.place, remote.content, remote.digest, remote.attributes, remote.attributes};
}

void take_content_as_base(Item& item, const Remote& remote) {
  const Place place = item.synced->place;
  item.synced = base_of(remote);
  item.synced->place = place;
}

Op leave_out(const ItemPtr& file, bool follows) {
  if (file->local->digest.empty()) return {Op::Type::hash, file};
  return follows ? Op{Op::Type::set_aside, file} : withhold(file, Hold::left_out);
}

bool follows_server(Flow flow) { return flow == Flow::both || flow == Flow::download; }

// For a local file whose merge base is left out. Absent if the user has edited it since.
std::optional<Op> keep_out(const Tree& tree, const ItemPtr& file, Flow flow) {
  if (file->local->digest.empty()) return Op{Op::Type::hash, file};
  if (file->remote && file->remote->digest == file->local->digest) return Op{Op::Type::agree_on_content, file};
  if (file->local->digest != file->synced->digest) return std::nullopt;
  const ItemPtr replaced = tree.at(Side::remote, file->local->place);
  if (replaced && replaced->synced && !tree.path(Side::local, *replaced)) return Op{Op::Type::wait, file};
  return leave_out(file, follows_server(flow));
}

// The file whose local side the step parts from its merge base, so that it would be uploaded.
ItemPtr parted_by(const Op& op) {
  if (op.type == Op::Type::take_over) return op.other;
  return op.type == Op::Type::unsync || op.type == Op::Type::leave_behind || op.type == Op::Type::keep_name ? op.item : nullptr;
}

}  // namespace

void rebase_on_restore(Item& item, const Remote& known, RestorePoint::Later later, WallMicros now) {
  using enum RestorePoint::Later;
  if (is_left_out(item)) return;
  Synced& base = *item.synced;
  const bool has_later_bytes = item.kind == Kind::file && !has_bytes_of(item.remote, known.content, known.digest) &&
                               !has_bytes_of(item.remote, base.content, base.digest);
  if (later == left_out) {
    if (has_later_bytes) set_fate(base, Synced::Fate::left_out);
  } else if (!item.remote) {
    expect_lost_node(item, base, now);
    item.synced.reset();
  } else if (later == lost) {
    if (base.place == known.place && base.place != item.remote->place) {
      expect_resend(item, Sent::Change::move_again, now);
      base.place = item.remote->place;
    }
    if (!has_later_bytes) return;
    if (base.content != known.content) {
      set_fate(base,
               Synced::Fate::left_out);  // a download was pending, so this version may be older or newer than the restored one
      return;
    }
    expect_resend(item, Sent::Change::update_again, now);
    take_content_as_base(item, *item.remote);
  }
}

void expect_lost_node(Item& item, const Synced& base, WallMicros now) {
  if (item.local) item.sent.push_back({Sent::Change::create_again, base.place, base.digest, base.remote_attributes, now});
}

bool is_lost_node(const Item& item) { return find_sent(item, Sent::Change::create_again) != nullptr; }

void review_lost_content(Item& item, const Sent& sent, const Remote& remote) {
  if (sent.change != (item.synced ? Sent::Change::update_again : Sent::Change::create_again)) return;
  if (item.synced) {
    const std::int64_t written = remote.attributes.mtime_ns;
    const bool is_between = item.synced->remote_attributes.mtime_ns < written && written < sent.attributes.mtime_ns;
    if (is_between || has_bytes_of(remote, item.synced->content, item.synced->digest)) {
      take_content_as_base(item, remote);
      return item.sent.push_back(sent);
    }
  } else {
    item.synced.emplace().place = sent.place;
  }
  mark_overtaken(item);
}

void review_lost_move(Item& item, const Sent& sent, const Remote& remote) {
  if (sent.change != Sent::Change::move_again || !item.synced || !item.local || !item.remote) return;
  const Place& restored = item.remote->place;
  if (item.synced->place != restored || item.local->place == restored) return;
  if (remote.place == restored) return item.sent.push_back(sent);
  item.synced->place = sent.place;
}

void mark_overtaken(Item& item) {
  set_fate(*item.synced, Synced::Fate::overtaken);
  item.synced->digest.clear();
}

bool is_overtaken(const Item& item) { return item.synced && item.synced->fate == Synced::Fate::overtaken; }

void forget_reused_content(Item& item) {
  if (!item.synced || !item.remote || item.remote->content != item.synced->content) return;
  if (!has_bytes_of(item.remote, item.synced->content, item.synced->digest)) item.synced->content.clear();
}

void delete_again_if_replaced(Tree& tree, const std::string& id) {
  const ItemPtr file = tree.store().with_id(id);
  const auto path = file && file->kind == Kind::file ? tree.path(Side::remote, *file) : std::nullopt;
  const ItemPtr successor = path ? tree.find(Side::local, *path) : nullptr;
  if (!successor || (!successor->synced && successor->sent.empty())) return;
  Item deleted = *file;
  deleted.synced = base_of(*file->remote);
  // A lost file in its place comes back as an edit of it.
  if (successor->kind == Kind::file && is_lost_node(*successor)) {
    deleted.sent.push_back(successor->sent.front());
    deleted.sent.back().change = Sent::Change::update_again;
    if (successor->local->place == file->remote->place) return tree.transfer_local(*successor, std::move(deleted));
  }
  tree.save(std::move(deleted));
}

void leave_out_lost_change(Tree& tree, Item item, const std::string& digest) {
  if (!item.synced) item.synced.emplace().place = item.local->place;
  for (const Sent& sent : std::exchange(item.sent, {})) {
    if (sent.change == Sent::Change::move_again) item.synced->place = sent.place;
  }
  if (!digest.empty()) {
    set_fate(*item.synced, Synced::Fate::left_out);
    item.synced->digest = digest;
    const Stamp& stamp = item.local->stamp;
    remember_left_out(tree.store(), tree.shown_path(item), Remote{{}, {}, {}, digest, stamp.size, stamp.attributes});
  }
  note_restored_rules(tree, item);
  tree.save(std::move(item));
}

void note_changed_by_restore(Tree& tree, const std::string& id) {
  const ItemPtr known = tree.store().with_id(id);
  if (known) note_restored_rules(tree, *known);
  if (!known || !known->synced) return;
  Item item = *known;
  const bool is_undone = item.kind == Kind::file && (!item.remote || is_edited(Side::remote, item));
  if (is_undone && !is_left_out(item)) set_fate(*item.synced, Synced::Fate::undone);
  if (item != *known) tree.save(std::move(item));
}

void remember_lost(Store& store, const Synced& version) {
  constexpr std::int64_t kYear2000Us = 946'684'800'000'000;  // see is_conflict_name()
  if (version.digest.empty() || is_stand_in(version.digest)) return;
  const auto written = static_cast<WallMicros>(std::max(version.remote_attributes.mtime_ns / 1000, kYear2000Us));
  store.set_note(Note::lost_version, version.digest, conflict_label(written, "recovered"));
}

void note_restored_rules(Tree& tree, const Item& item) {
  if (!item.remote || !item.remote->place.name.starts_with(kSharedIgnoreFile)) return;
  if (item.synced) tree.store().set_note(Note::restored_rules, std::to_string(item.key), item.synced->digest);
  if (tree.outer_path(item)) tree.store().set(Setting::rule_sources, "");  // Scope takes them for other files
}

bool has_restored_rules(const Tree& tree, const Item& file) {
  return file.synced && tree.store().note(Note::restored_rules, std::to_string(file.key)) == file.synced->digest;
}

Op adjust_after_restore(const Tree& tree, Op op, Flow flow) {
  if (const ItemPtr file = parted_by(op); file && is_left_out(*file) && tree.path(Side::local, *file)) {
    return keep_out(tree, file, flow).value_or(std::move(op));
  }
  if (op.type == Op::Type::rename_conflict && op.item->kind == Kind::file && !op.item->synced && !op.item->remote) {
    return share_conflict_copy(tree, std::move(op));
  }
  return op;
}

std::optional<Op> plan_left_out(const Tree& tree, const ItemPtr& item, Flow flow) {
  const bool follows = follows_server(flow);
  if (is_remembered_left_out(tree, *item)) return leave_out(item, follows);
  // It must not become a conflict copy of the restored file.
  const ItemPtr occupant = item->remote ? tree.at(Side::local, item->remote->place) : nullptr;
  if (occupant && is_remembered_left_out(tree, *occupant)) return Op{follows ? Op::Type::wait : Op::Type::idle, item};
  // Moving a left-out file over another is left out as a whole, so it does not delete that one.
  if (occupant && is_left_out(*occupant) && item->synced && !item->local) return Op{Op::Type::unsync, item};
  if (!is_left_out(*item) || !tree.path(Side::local, *item)) return std::nullopt;
  if (item->synced->fate == Synced::Fate::undone &&
      (item->remote ? item->remote->digest != item->local->digest : follows && deletion_covers(tree, Side::local, *item))) {
    return std::nullopt;
  }
  return keep_out(tree, item, flow).value_or(Op{Op::Type::unsync, item});
}

void release_left_out(Tree& tree, Item& file) {
  allow_left_out(tree.store(), tree.shown_path(file), *file.local);
  file.local->history = History::new_version;
  if (!is_left_out(file)) return;
  if (file.remote) return take_content_as_base(file, *file.remote);
  file.synced.reset();
}

}  // namespace gabion::sync
