#include "client/sync/engine/tree/tree.h"

#include <algorithm>
#include <utility>

#include "client/sync/names.h"
#include "common/check.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

// Deeper than any path that the kernel or the server accepts. It ends the walk up a cycle that a hostile server reported.
constexpr std::size_t kDepthMax = 2100;
constexpr std::size_t kEditPage = 1000;

bool is_settled(const Item& item) {
  if (!item.remote || !item.local || !item.synced || !item.sent.empty()) return false;
  if (item.kind == Kind::file && item.local->digest.empty()) return false;
  const Synced& base = *item.synced;
  if (item.remote->place != base.place || item.local->place != base.place) return false;
  return item.remote->content == base.content && item.remote->attributes == base.remote_attributes &&
         item.local->digest == base.digest && item.local->stamp.attributes == base.local_attributes;
}

// A hold ends with its cause.
bool has_hold_ended(const Item& item) {
  const Hold hold = item.local->hold;
  if (has_left(hold)) return item.remote.has_value();
  if (hold == Hold::earlier) return item.remote && item.remote->place == item.local->place;
  return item.synced && (hold != Hold::left_out || !is_left_out(item));
}

void update_marks(Item& item) {
  Local& local = *item.local;
  item.gone.reset();
  if (has_hold_ended(item)) local.hold = Hold::none;
  if (item.synced && local.digest == item.synced->digest) local.history = History::unchecked;
  if (item.remote && (!item.remote->kms_key.empty() || is_settled(item))) local.kms_key = item.remote->kms_key;
}

// Nothing that a server or a file system reports can break these.
void check_invariants(const Item& item) {
  GABION_CHECK(item.key >= kRoot, "an item has a key");
  GABION_CHECK(!item.remote || !item.id.empty(), "a node has an id");
  GABION_CHECK(item.kind != Kind::other || (item.local && !item.remote && !item.synced), "a skipped entry is only local");
  GABION_CHECK(!item.synced || item.synced->fate == Synced::Fate::kept || item.synced->content.empty(),
               "a version that a restore has taken away has no content id");
  if (!item.local) return;
  const Local& local = *item.local;
  GABION_CHECK(local.place.parent != item.key, "a folder does not contain itself");
  GABION_CHECK((local.place.parent == 0) == (item.key == kRoot), "every entry but the root has a parent");
  GABION_CHECK(local.place.parent != kMissing || local.former_parent != 0, "a missing entry knows its former folder");
  GABION_CHECK((local.hold == Hold::unignored) == (local.skip == Skip::withheld),
               "what was ignored is not read until it is released");
}

// A confirmed intent becomes the merge base. If it outlived its file, the entry in that file's place would count as an edit, or
// its absence as a deletion.
void drop_stale_intents(Item& item) {
  std::erase_if(item.sent, [&](const Sent& sent) {
    return sent.updates() ? !item.synced : sent.change == Sent::Change::create_again && !item.local;
  });
}

Queue queue_for(const Item& item) {
  if (item.placing) return Queue::placing;
  if (item.key == kRoot || (item.local && item.local->place.parent == kMissing)) return Queue::none;
  if (item.kind == Kind::other) {
    if (item.local->hold != Hold::none) return Queue::changed;
    return item.local->skip == Skip::ignored || item.local->skip == Skip::clutter ? Queue::none : Queue::unsyncable;
  }
  // A move needs no approval.
  if (item.local ? item.local->hold == Hold::moved_away : item.gone && item.gone->is_moved) return Queue::changed;
  if ((item.synced && !item.local) || is_reverted(item)) return Queue::gone_locally;
  if (item.synced && !item.remote) return Queue::gone_remotely;
  if (!is_settled(item)) return Queue::changed;
  return is_conflict_name(item.local->place.name) ? Queue::conflict_copy : Queue::none;
}

Location::State state_of(Verdict verdict, std::string_view path, std::string_view name) {
  if (!is_valid_name(name) || path == kPrivateFolder) return Location::State::invalid;
  switch (verdict) {
    case Verdict::included: return Location::State::included;
    case Verdict::excluded: return Location::State::excluded;
    case Verdict::ignored:
    case Verdict::clutter: break;
  }
  return Location::State::ignored;
}

}  // namespace

Synced agreed_base(const Item& item) {
  return {item.remote->place, item.remote->content, item.local->digest, item.remote->attributes, item.local->stamp.attributes};
}

bool is_edited(Side side, const Item& item) {
  if (side == Side::local) return item.local->digest != item.synced->digest;
  if (item.remote->content == item.synced->content) return false;
  return item.remote->digest.empty() || item.remote->digest != item.synced->digest;
}

Tree::Tree(Store& store, const Filter& filter, std::string top_id, bool has_executable_bit)
    : store_(store), filter_(filter), top_id_(std::move(top_id)), has_executable_bit_(has_executable_bit) {
  if (store_.get(kRoot)) return;
  Item root;
  root.key = kRoot;
  root.id = kRootId;
  root.kind = Kind::folder;
  root.remote = Remote();
  root.local = Local();
  root.synced = Synced();
  save(std::move(root));
}

ItemPtr Tree::find(Side side, std::string_view path) const {
  ItemPtr item = get(kRoot);
  for (const std::string_view name : split(path, '/')) {
    if (item && !name.empty()) item = at(side, {item->key, std::string(name)});
  }
  return item;
}

std::vector<Key> Tree::children(Side side, Key parent) const {
  std::vector<Key> keys;
  store_.for_children(side, parent, [&](const ItemPtr& child) {
    keys.push_back(child->key);
    return true;
  });
  return keys;
}

bool Tree::has_children(Side side, Key parent) const {
  bool found = false;
  store_.for_children(side, parent, [&](const ItemPtr&) {
    found = true;
    return false;
  });
  return found;
}

bool Tree::is_within(Side side, Key key, Key ancestor) const {
  for (std::size_t depth = 0; key != ancestor; ++depth) {
    const ItemPtr item = key > kRoot && depth < kDepthMax ? get(key) : nullptr;
    if (!item || !has_side(side, *item)) return false;
    key = place_on(side, *item).parent;
  }
  return true;
}

std::optional<std::vector<ItemPtr>> Tree::ancestors(Side side, const Item& item, Key top) const {
  if (!has_side(side, item)) return std::nullopt;
  std::vector<ItemPtr> chain;
  if (item.key == kRoot) return chain;
  for (Key key = place_on(side, item).parent; key != top; key = place_on(side, *chain.back()).parent) {
    ItemPtr parent = key > kRoot && chain.size() < kDepthMax ? get(key) : nullptr;
    if (!parent || !has_side(side, *parent) || parent->kind != Kind::folder) return std::nullopt;
    chain.push_back(std::move(parent));
  }
  return chain;
}

std::optional<std::string> Tree::path(Side side, const Item& item) const { return path_from(kRoot, side, item); }

std::optional<std::string> Tree::outer_path(const Item& item) const { return path_from(kOutside, Side::remote, item); }

std::string Tree::disk_path(const Item& item) const {
  std::string inner = path(Side::remote, item).value_or("");
  const ItemPtr top = top_id_ == kRootId ? nullptr : store_.with_id(top_id_);
  if (!top) return inner;
  const std::string outer = outer_path(*top).value_or("");
  return inner.empty() ? outer : join_path(outer, inner);
}

std::optional<std::string> Tree::path_from(Key top, Side side, const Item& item) const {
  const auto chain = ancestors(side, item, top);
  if (!chain) return std::nullopt;
  std::string path;
  for (std::size_t i = chain->size(); i-- > 0;) path.append(place_on(side, *(*chain)[i]).name).push_back('/');
  path.append(place_on(side, item).name);
  return path;
}

void Tree::add_filter(std::vector<ScopedFilter>& filters, Key folder, std::size_t length) const {
  const auto rules = folder_rules_.find(folder);
  if (rules != folder_rules_.end() && rules->second.filter) filters.push_back({rules->second.filter.get(), length + 1});
}

std::vector<ScopedFilter> Tree::filters_in(const ItemPtr& folder) const {
  std::vector<ScopedFilter> filters;
  auto chain = folder_rules_.empty() || folder->key == kRoot ? std::nullopt : ancestors(Side::local, *folder);
  if (!chain) return filters;
  chain->insert(chain->begin(), folder);
  std::size_t length = 0;
  for (std::size_t i = chain->size(); i-- > 0; ++length) {
    length += (*chain)[i]->local->place.name.size();
    add_filter(filters, (*chain)[i]->key, length);
  }
  return filters;
}

Verdict Tree::judge(const std::vector<ScopedFilter>& filters, std::string_view path, bool is_folder) const {
  const Verdict verdict = filter_.judge(path, is_folder);
  if (verdict != Verdict::included) return verdict;
  // A subfolder's ignore file is synced whatever it says, or the other computers would lack its rules.
  if (is_ignore_file(path)) return verdict;
  const auto ignores = [&](const ScopedFilter& each) {
    return each.filter->judge(path.substr(each.offset), is_folder) == Verdict::ignored;
  };
  const auto ignores_from_above = [&](const OuterRules& each) {
    return each.filter->judge(each.prefix + std::string(path), is_folder) == Verdict::ignored;
  };
  const bool is_ignored = std::ranges::any_of(filters, ignores) || std::ranges::any_of(outer_rules_, ignores_from_above);
  return is_ignored ? Verdict::ignored : verdict;
}

Location Tree::locate(Side side, const Item& item) const {
  Location location;
  const auto chain = ancestors(side, item);
  if (!chain && side == Side::remote && ancestors(side, item, kOutside)) return {Location::State::excluded, true, {}};
  if (!chain) return location;
  location.state = Location::State::included;
  if (item.key == kRoot) return location;
  std::vector<ScopedFilter> filters;
  for (std::size_t i = chain->size() + 1; i-- > 0;) {
    const Item& step = i == 0 ? item : *(*chain)[i - 1];
    const std::string& name = place_on(side, step).name;
    location.path.append(name);
    if (location.state == Location::State::included) {
      location.state = state_of(judge(filters, location.path, step.kind == Kind::folder), location.path, name);
      if (i != 0) add_filter(filters, step.key, location.path.size());
      location.inherited = i != 0;
    }
    if (i != 0) location.path.push_back('/');
  }
  return location;
}

std::string Tree::shown_path(const Item& item) const {
  for (const Side side : {Side::local, Side::remote}) {
    if (auto found = path(side, item)) return *std::move(found);
  }
  if (item.local) return item.local->place.name;
  return item.remote ? item.remote->place.name : std::string();
}

std::optional<Seen> Tree::seen(const ItemPtr& item) const {
  auto found = item ? path(Side::local, *item) : std::nullopt;
  if (!found) return std::nullopt;
  return Seen{*std::move(found), item->local->skip == Skip::clutter ? Kind::file : item->kind, item->local->stamp};
}

Attributes Tree::attributes_to_send(const Item& item) const {
  Attributes attributes = item.local->stamp.attributes;
  if (item.remote && !has_executable_bit_) attributes.executable = item.remote->attributes.executable;
  return attributes;
}

void Tree::save(Item item) {
  ++version_;
  drop_stale_intents(item);
  if (saved_files_ != nullptr && item.kind == Kind::file) saved_files_->insert(item.key);
  if (!item.remote && !item.local && !item.placing) {
    if (item.sent.empty()) return store_.erase(item.key);
    item.synced.reset();
  }
  if (!item.remote && !item.synced && !item.placing && item.sent.empty()) item.id.clear();
  if (item.synced && !has_executable_bit_) item.synced->local_attributes.executable = false;
  if (item.local) update_marks(item);
  check_invariants(item);
  item.queue = queue_for(item);
  store_.put(std::make_shared<const Item>(std::move(item)));
}

Key Tree::add(Item item) {
  const Key key = item.key = store_.new_key();
  save(std::move(item));
  return key;
}

void Tree::set_queue(const Item& item, Queue queue) {
  if (queue != Queue::none) ++version_;
  auto changed = std::make_shared<Item>(item);
  changed->queue = queue;
  store_.put(std::move(changed));
}

void Tree::wake_children(Side side, Key parent) {
  std::vector<Key> resting;
  store_.for_children(side, parent, [&](const ItemPtr& child) {
    const bool is_at_rest = child->queue == Queue::none || child->queue == Queue::conflict_copy;
    if (is_at_rest && child->kind != Kind::other) resting.push_back(child->key);
    return true;
  });
  for (const Key key : resting) {
    if (const ItemPtr child = get(key)) set_queue(*child, Queue::changed);
  }
}

void Tree::transfer_local(const Item& from, Item to) {
  GABION_CHECK(from.local && from.kind == to.kind && from.key != to.key, "a local entry passes to another item of its kind");
  if (from.kind == Kind::folder) {
    for (const Key key : children(Side::local, from.key)) {
      const ItemPtr found = get(key);
      if (!found) continue;
      Item child = *found;
      child.local->place.parent = to.key;
      if (has_left(from.local->hold) && child.kind != Kind::other) child.local->hold = from.local->hold;
      // It has not been moved out of the folder in which the server deleted it.
      if (child.synced && !child.remote && child.synced->place.parent == from.key) child.synced->place.parent = to.key;
      save(std::move(child));
    }
  }
  folder_rules_.erase(to.key);
  if (auto rules = folder_rules_.extract(from.key)) folder_rules_[to.key] = std::move(rules.mapped());
  Item rest = from;
  if (to.local && rest.local->kms_key.empty()) rest.local->kms_key = to.local->kms_key;
  if (to.local && (has_left(to.local->hold) || to.local->hold == Hold::earlier)) rest.local->hold = to.local->hold;
  to.local = std::exchange(rest.local, std::nullopt);
  rest.synced.reset();
  save(std::move(rest));
  save(std::move(to));
}

Key Tree::split_off_local(const Item& item) {
  Item local;
  const Key key = local.key = store_.new_key();
  local.kind = item.kind;
  transfer_local(item, std::move(local));
  return key;
}

void Tree::drop_local(Key top, Base base) {
  std::vector<Key> keys{top};
  while (!keys.empty()) {
    const ItemPtr found = get(keys.back());
    keys.pop_back();
    if (!found || !found->local) continue;
    if (found->kind == Kind::folder) {
      folder_rules_.erase(found->key);
      const std::vector<Key> below = children(Side::local, found->key);
      keys.insert(keys.end(), below.begin(), below.end());
    }
    Item item = *found;
    if (base == Base::keep) item.gone = Gone{item.local->stamp};
    item.local.reset();
    if (base == Base::drop) item.synced.reset();
    save(std::move(item));
  }
}

void Tree::edit_all(const std::function<void(Item&)>& edit) {
  for (auto page = store_.all(kRoot, kEditPage); !page.empty(); page = store_.all(page.back()->key, kEditPage)) {
    for (const ItemPtr& before : page) {
      Item item = *before;
      edit(item);
      if (item != *before || (!item.remote && !item.local)) save(std::move(item));
    }
  }
}

void Tree::for_below(Side side, Key folder, const std::function<void(const Item&)>& visit) const {
  for (std::vector<Key> keys = children(side, folder); !keys.empty();) {
    const ItemPtr item = get(keys.back());
    keys.pop_back();
    if (!item || item->key == folder) continue;  // a hostile server can report a cycle
    if (item->kind == Kind::folder) std::ranges::copy(children(side, item->key), std::back_inserter(keys));
    visit(*item);
  }
}

void Tree::edit_below(Side side, Key folder, const std::function<void(Item&)>& edit) {
  for_below(side, folder, [&](const Item& before) {
    Item item = before;
    edit(item);
    if (item != before) save(std::move(item));
  });
}

void Tree::undo_deletions(Queue queue) {
  for (auto page = store_.queued(queue, 0, kEditPage); !page.empty(); page = store_.queued(queue, page.back()->key, kEditPage)) {
    for (const ItemPtr& found : page) {
      Item item = *found;
      item.synced.reset();
      if (item.local) item.local->hold = Hold::none;
      save(std::move(item));
    }
  }
}

}  // namespace gabion::sync
