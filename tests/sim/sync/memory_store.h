// A Store in memory that forgets what was not committed when its client crashes, and checks the local tree at every commit.
#pragma once

#include "client/sync/store.h"
#include "tests/sim/sync/model.h"

namespace gabion::sync::sim {

class MemoryStore final : public Store {
 public:
  explicit MemoryStore(Environment& environment) : environment_(environment) {}

  ItemPtr get(Key key) override { return key > 0 && key < std::ssize(now_.items) ? now_.items[key] : nullptr; }
  ItemPtr with_id(const std::string& id) override {
    return first([&](const Item& item) { return item.id == id; });
  }
  ItemPtr at(Side side, const Place& place) override {
    return first([&](const Item& item) { return place_of(side, item) != nullptr && *place_of(side, item) == place; });
  }
  std::vector<ItemPtr> with_inode(std::uint64_t inode) override {
    return select(0, SIZE_MAX, [&](const Item& item) { return item.local && item.local->stamp.identity.inode == inode; });
  }
  void for_children(Side side, Key parent, const std::function<bool(const ItemPtr&)>& visit) override {
    auto children = select(
        0, SIZE_MAX, [&](const Item& item) { return place_of(side, item) != nullptr && place_of(side, item)->parent == parent; });
    std::ranges::sort(children, {}, [&](const ItemPtr& item) -> const std::string& { return place_of(side, *item)->name; });
    for (const ItemPtr& child : children) {
      if (!visit(child)) return;
    }
  }
  std::vector<ItemPtr> queued(Queue queue, Key after, std::size_t limit) override {
    if (counts_[static_cast<std::size_t>(queue)] == 0) return {};
    return select(after, limit, [&](const Item& item) { return item.queue == queue; });
  }
  std::vector<ItemPtr> all(Key after, std::size_t limit) override {
    return select(after, limit, [](const Item&) { return true; });
  }
  QueueSize size_of(Queue queue) override { return {counts_[static_cast<std::size_t>(queue)], 0}; }
  std::uint64_t size() override { return all(0, SIZE_MAX).size(); }

  Key new_key() override { return ++now_.last_key; }
  void put(ItemPtr item) override {
    const Key key = item->key;
    undo_.emplace_back(key, replace(key, std::move(item)));
  }
  void erase(Key key) override { undo_.emplace_back(key, replace(key, nullptr)); }

  std::string setting(Setting name) override { return now_.values.settings[name]; }
  void set(Setting name, const std::string& value) override { changed_values().settings[name] = value; }
  std::string note(Note kind, const std::string& key) override { return has_notes(kind) ? now_.values.notes[kind][key] : ""; }
  void set_note(Note kind, const std::string& key, const std::string& value) override {
    changed_values().notes[kind][key] = value;
  }
  bool has_notes(Note kind) override { return now_.values.notes.contains(kind); }
  void age_notes() override {}  // no run lasts that long
  void record(const Event&) override {}
  std::vector<Event> events(const std::string&, std::size_t) override { return {}; }

  Result<> commit() override {
    if (undo_.empty() && !committed_values_) return {};
    environment_.interrupt();
    for (const auto& [key, before] : undo_) check_local_place(key, before);
    undo_.clear();
    committed_values_.reset();
    committed_key_ = now_.last_key;
    environment_.interrupt();
    return {};
  }

  void roll_back() {
    for (; !undo_.empty(); undo_.pop_back()) replace(undo_.back().first, undo_.back().second);
    if (committed_values_) now_.values = *std::exchange(committed_values_, std::nullopt);
    now_.last_key = committed_key_;
  }

  void lose() {
    roll_back();
    now_ = {};
    counts_ = {};
    committed_key_ = kRoot;
  }

 private:
  struct Values {
    std::map<Setting, std::string> settings;
    std::map<Note, std::map<std::string, std::string>> notes;
  };

  Values& changed_values() {
    if (!committed_values_) committed_values_ = now_.values;
    return now_.values;
  }

  static const Place* place_of(Side side, const Item& item) {
    if (side == Side::local) return item.local ? &item.local->place : nullptr;
    return item.remote ? &item.remote->place : nullptr;
  }

  ItemPtr replace(Key key, ItemPtr item) {
    if (key >= std::ssize(now_.items)) now_.items.resize(key + 1);
    if (item) ++counts_[static_cast<std::size_t>(item->queue)];
    std::swap(now_.items[key], item);
    if (item) --counts_[static_cast<std::size_t>(item->queue)];
    return item;
  }

  ItemPtr first(const auto& matches) {
    for (const ItemPtr& item : now_.items) {
      if (item && matches(*item)) return item;
    }
    return nullptr;
  }

  std::vector<ItemPtr> select(Key after, std::size_t limit, const auto& matches) {
    std::vector<ItemPtr> found;
    for (Key key = after + 1; key < std::ssize(now_.items) && found.size() < limit; ++key) {
      if (!now_.items[key] || !matches(*now_.items[key])) continue;
      if (found.empty()) found.reserve(8);
      found.push_back(now_.items[key]);
    }
    return found;
  }

  void check_local_place(Key key, const ItemPtr& before) {
    const ItemPtr item = get(key);
    if (!item || !item->local) {
      if (!before || !before->local || before->kind != Kind::folder) return;
      return require(!first([&](const Item& other) { return other.local && other.local->place.parent == key; }), "I4: an orphan");
    }
    const Place& place = item->local->place;
    if (key == kRoot || place.parent == kMissing || (before && before->local && before->local->place == place)) return;
    require(!first([&](const Item& other) { return other.key != key && other.local && other.local->place == place; }),
            "I4: two entries of one name");
    Key above = place.parent;
    for (int depth = 0; above != kRoot && above != kMissing; ++depth) {
      require(get(above) && get(above)->local && depth < 1000, "I4: an orphan or a cycle");
      above = get(above)->local->place.parent;
    }
  }

  Environment& environment_;
  struct {
    std::vector<ItemPtr> items;
    Values values;
    Key last_key = kRoot;
  } now_;
  std::array<std::uint64_t, 8> counts_{};
  std::vector<std::pair<Key, ItemPtr>> undo_;
  std::optional<Values> committed_values_;  // if they have changed since
  Key committed_key_ = kRoot;
};

}  // namespace gabion::sync::sim
